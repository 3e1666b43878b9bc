//! What a cluster says of the pods that a fleet file describes. Nothing is made there.

use crate::{args::ValidateArgs, runtime::runtime, say};
use evenkeel::{
    api::{
        answer::{Refused, asks_for_restricted},
        waits::one_line,
    },
    core::{ExecutorId, Group, types::ID_PART_MAX},
    file::{FleetFile, GroupFile},
    kube::{ConnectError, KubeCluster, KubeOptions},
    template::{ClaimMount, Place, PodTemplate},
};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        mpsc::{RecvTimeoutError, Sender, channel},
    },
    time::{Duration, Instant},
};
use tokio::sync::Semaphore;

/// How long all of it may take.
const PATIENCE: Duration = Duration::from_secs(3);
/// How many groups are asked about at a time.
const AT_ONCE: usize = 8;

/// What the cluster says of a group's pods, in words: none where it has nothing against them.
type Said = Result<(Group, Vec<String>), ConnectError>;

/// Asks the cluster about one pod of each group, and tells what it says as warnings.
pub fn ask(args: &ValidateArgs, file: FleetFile) {
    let end = Instant::now() + PATIENCE;
    // Not on this thread: a kubeconfig's credential plugin may keep its own for as long as it likes.
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(error) => return unasked(&error),
    };
    let options = args.kube.options(&file);
    let mut left = file.groups.len();
    let (say, hear) = channel();
    runtime.spawn(about_all(options, file, say));
    let mut told: BTreeMap<String, Vec<Group>> = BTreeMap::new();
    let mut trouble = None;
    while left > 0 && trouble.is_none() {
        match hear.recv_timeout(end.saturating_duration_since(Instant::now())) {
            Ok(Ok((group, said))) => {
                left -= 1;
                for what in said {
                    told.entry(what).or_default().push(group.clone());
                }
            }
            Ok(Err(ConnectError::NotConfigured { .. })) => {
                trouble = Some("none is configured".to_owned());
            }
            Ok(Err(error)) => trouble = Some(error.to_string()),
            Err(RecvTimeoutError::Timeout) => {
                trouble = Some(format!("no answer within {} s", PATIENCE.as_secs()));
            }
            Err(RecvTimeoutError::Disconnected) => {
                trouble = Some("asking it broke off".to_owned());
            }
        }
    }
    runtime.shutdown_background();
    for (what, mut groups) in told {
        groups.sort_unstable();
        let word = if groups.len() == 1 { "group" } else { "groups" };
        say::warning(&format!("{word} {}: {what}", groups.join(", ")));
    }
    if let Some(why) = trouble {
        unasked(&why);
    }
}

fn unasked(why: &dyn std::fmt::Display) {
    say::detail(&format!(
        "the file was checked without the cluster's word: {why}"
    ));
}

async fn about_all(options: KubeOptions, file: FleetFile, say: Sender<Said>) {
    // That nobody listens any more is no trouble.
    let cluster = match KubeCluster::connect(&options, &file.fleet).await {
        Ok(cluster) => Arc::new(cluster),
        Err(error) => return drop(say.send(Err(error))),
    };
    let turns = Arc::new(Semaphore::new(AT_ONCE));
    for (name, group) in file.groups {
        let (cluster, turns, say) = (cluster.clone(), turns.clone(), say.clone());
        let place = Place {
            fleet: file.fleet.clone(),
            group: name.clone(),
            owner: None,
            url: None,
            claim: group.claim_path.clone().map(|path| ClaimMount {
                claim: format!("{}-claim-1-1", file.fleet).into(),
                path,
            }),
        };
        tokio::spawn(async move {
            let _turn = turns.acquire().await;
            let said = about(&cluster, &group, &place).await;
            let _ = say.send(said.map(|said| (name, said)));
        });
    }
}

/// What the cluster says of the pods of a group: of each template once, and of a fallback what it does not say of the group's own.
async fn about(
    cluster: &KubeCluster,
    group: &GroupFile,
    place: &Place,
) -> Result<Vec<String>, ConnectError> {
    let mut said = about_one(cluster, &group.template, place).await?;
    for (nth, template) in group.fallbacks.iter().enumerate() {
        let mut of_it = about_one(cluster, template, place).await?;
        of_it.retain(|what| !said.contains(what));
        said.extend(of_it.iter().map(|what| format!("fallbacks[{nth}]: {what}")));
    }
    Ok(said)
}

async fn about_one(
    cluster: &KubeCluster,
    template: &PodTemplate,
    place: &Place,
) -> Result<Vec<String>, ConnectError> {
    // The same for all groups, so that the same is said of them; and no executor's.
    let nobody = ExecutorId::new(1, ID_PART_MAX);
    let namespace = cluster.namespace();
    let mut said = Vec::new();
    let mut verdict = cluster.dry_run(template.manifest(place, nobody)).await?;
    let restricted = template.where_restricted();
    if let (Some(refused), Some(restricted)) = (&verdict.refused, &restricted)
        && asks_for_restricted(&refused.message)
    {
        said.push(format!(
            "namespace {namespace} takes only restricted pods, and so they are made restricted; write restricted: true to say so, and see \
             that the image does not run as root"
        ));
        verdict = cluster.dry_run(restricted.manifest(place, nobody)).await?;
    }
    for warning in verdict.warnings {
        said.push(if restricted.is_some() && asks_for_restricted(&warning) {
            format!(
                "namespace {namespace} asks for restricted pods, and takes others with a warning; restricted: true fits where the image does \
                 not run as root"
            )
        } else {
            format!("the server warns of its pods: {}", one_line(&warning))
        });
    }
    said.extend(verdict.refused.map(|refused| refusal(&refused, namespace)));
    Ok(said)
}

fn refusal(refused: &Refused, namespace: &str) -> String {
    let words = match one_line(&refused.message) {
        words if words.is_empty() => format!("it answers {}", refused.code),
        words => words,
    };
    if words.contains("does not support dry run") {
        format!("whether its pods are taken shows only when they are made: {words}")
    } else if asks_for_restricted(&words) {
        format!(
            "namespace {namespace} takes only restricted pods, and refuses these; restricted: true fits, in place of run_as_root or \
             template: {words}"
        )
    } else {
        format!("the server refuses its pods: {words}")
    }
}
