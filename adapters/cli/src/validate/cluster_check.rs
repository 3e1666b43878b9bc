//! Validates the pods and claims of a fleet file with a server-side dry run. Nothing is created.

use crate::{args::ValidateArgs, print, runtime::runtime};
use evenkeel::{
    api::answer::Refused,
    core::{ExecutorId, Group, ID_PART_MAX},
    file::{FleetFile, GroupFile},
    kube::{ConnectError, KubeCluster, KubeOptions},
    template::{ClaimMount, PodContext, PodTemplate},
};
use evenkeel_api::{
    answer::asks_for_restricted,
    waits::{of_refusal, one_line},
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

/// Total time allowed for the check.
pub(super) const TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of groups checked concurrently.
const MAX_CONCURRENT: usize = 8;

/// A group and the warnings for its pods. The list is empty if the API server accepts them without
/// warnings.
type GroupWarnings = Result<(Group, Vec<String>), ConnectError>;

/// Dry-runs one pod and one claim of each group, and prints the server's objections as warnings.
pub fn check_pods(args: &ValidateArgs, file: FleetFile, strict_fields: bool) {
    let deadline = Instant::now() + TIMEOUT;
    // Run on another thread, because a kubeconfig credential plugin can block its thread
    // indefinitely.
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(error) => return print_skipped(&error),
    };
    let options = args.kube.options(&file);
    let mut remaining = file.groups.len();
    let (sender, receiver) = channel();
    runtime.spawn(check_groups(options, file, strict_fields, sender));
    let mut groups_by_warning: BTreeMap<String, Vec<Group>> = BTreeMap::new();
    let mut failure = None;
    while remaining > 0 && failure.is_none() {
        match receiver.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok(Ok((group, warnings))) => {
                remaining -= 1;
                for warning in warnings {
                    groups_by_warning
                        .entry(warning)
                        .or_default()
                        .push(group.clone());
                }
            }
            Ok(Err(ConnectError::NotConfigured { .. })) => {
                failure = Some("no cluster is configured".to_owned());
            }
            Ok(Err(error)) => failure = Some(error.to_string()),
            Err(RecvTimeoutError::Timeout) => {
                failure = Some(format!("no response within {} s", TIMEOUT.as_secs()));
            }
            Err(RecvTimeoutError::Disconnected) => {
                failure = Some("the check ended unexpectedly".to_owned());
            }
        }
    }
    runtime.shutdown_background();
    for (warning, mut groups) in groups_by_warning {
        groups.sort_unstable();
        let noun = if groups.len() == 1 { "group" } else { "groups" };
        print::warning(&format!("{noun} {}: {warning}", groups.join(", ")));
    }
    if let Some(reason) = failure {
        print_skipped(&reason);
    }
}

pub(super) fn print_skipped(reason: &dyn std::fmt::Display) {
    print::info(&format!(
        "the file was not checked against the cluster: {reason}"
    ));
}

async fn check_groups(
    options: KubeOptions,
    file: FleetFile,
    strict_fields: bool,
    sender: Sender<GroupWarnings>,
) {
    // Send errors are ignored: the receiver stops listening after the timeout or the first error.
    let cluster = match KubeCluster::connect(&options, &file.fleet).await {
        Ok(cluster) => Arc::new(cluster.with_strict_fields(strict_fields)),
        Err(error) => return drop(sender.send(Err(error))),
    };
    let permits = Arc::new(Semaphore::new(MAX_CONCURRENT));
    for (name, group) in file.groups {
        let (cluster, permits, sender) = (cluster.clone(), permits.clone(), sender.clone());
        let placement = PodContext {
            fleet: file.fleet.clone(),
            group: name.clone(),
            owner: None,
            url: None,
            claim: group.claim_path.clone().map(|path| ClaimMount {
                claim: format!("{}-claim-1-1", file.fleet).into(),
                path,
            }),
        };
        let claim = placement.claim_manifest(file.config.group(&name));
        let claim = claim.map(|manifest| group.template.complete_claim(manifest));
        tokio::spawn(async move {
            let _permit = permits.acquire().await;
            let warnings = check_group(&cluster, &group, &placement, claim).await;
            let _ = sender.send(warnings.map(|warnings| (name, warnings)));
        });
    }
}

/// Returns the warnings for the templates and the claim of a group. A fallback does not repeat the
/// warnings for the group's main template.
async fn check_group(
    cluster: &KubeCluster,
    group: &GroupFile,
    placement: &PodContext,
    claim: Option<String>,
) -> Result<Vec<String>, ConnectError> {
    let mut warnings = check_template(cluster, &group.template, placement).await?;
    for (index, template) in group.fallbacks.iter().enumerate() {
        let mut fallback_warnings = check_template(cluster, template, placement).await?;
        fallback_warnings.retain(|warning| !warnings.contains(warning));
        warnings.extend(
            fallback_warnings
                .iter()
                .map(|warning| format!("fallbacks[{index}]: {warning}")),
        );
    }
    if let Some(manifest) = claim {
        warnings.extend(check_claim(cluster, manifest).await?);
    }
    Ok(warnings)
}

async fn check_claim(cluster: &KubeCluster, manifest: String) -> Result<Vec<String>, ConnectError> {
    let result = cluster.dry_run_claim(manifest).await?;
    let warnings = result.warnings.iter().map(|warning| {
        format!(
            "the API server warns about the claims: {}",
            one_line(warning)
        )
    });
    let rejection = result
        .refused
        .map(|refused| match of_refusal(&refused.message) {
            message if message.contains("does not support dry run") => {
                format!("the claims cannot be validated until they are created: {message}")
            }
            message if message.is_empty() => {
                format!(
                    "the API server rejects the claims: HTTP status {}",
                    refused.code
                )
            }
            message => format!("the API server rejects the claims: {message}"),
        });
    Ok(warnings.chain(rejection).collect())
}

async fn check_template(
    cluster: &KubeCluster,
    template: &PodTemplate,
    placement: &PodContext,
) -> Result<Vec<String>, ConnectError> {
    // An ID that no real executor has. All groups use it, so that their warnings are identical and
    // can be merged.
    let placeholder_id = ExecutorId::new(1, ID_PART_MAX);
    let namespace = cluster.namespace();
    let mut warnings = Vec::new();
    let mut result = cluster
        .dry_run(template.manifest(placement, placeholder_id))
        .await?;
    let restricted = template.where_restricted();
    if let (Some(refused), Some(restricted)) = (&result.refused, &restricted)
        && asks_for_restricted(&refused.message)
    {
        warnings.push(format!(
            "namespace {namespace} only admits restricted pods, so the pods will be created as \
             restricted; set `restricted: true` to make this explicit, and make sure that the \
             image does not run as root"
        ));
        result = cluster
            .dry_run(restricted.manifest(placement, placeholder_id))
            .await?;
    }
    for warning in result.warnings {
        warnings.push(if restricted.is_some() && asks_for_restricted(&warning) {
            format!(
                "namespace {namespace} warns about pods that are not restricted; set \
                 `restricted: true` if the image does not run as root"
            )
        } else {
            format!(
                "the API server warns about the pods: {}",
                one_line(&warning)
            )
        });
    }
    warnings.extend(
        result
            .refused
            .map(|refused| format_rejection(&refused, namespace)),
    );
    Ok(warnings)
}

fn format_rejection(refused: &Refused, namespace: &str) -> String {
    let message = match one_line(&refused.message) {
        message if message.is_empty() => format!("HTTP status {}", refused.code),
        message => message,
    };
    if message.contains("does not support dry run") {
        format!("the pods cannot be validated until they are created: {message}")
    } else if asks_for_restricted(&message) {
        format!(
            "namespace {namespace} only admits restricted pods and rejects these; use \
             `restricted: true` instead of `run_as_root` or `template`: {message}"
        )
    } else {
        format!("the API server rejects the pods: {message}")
    }
}
