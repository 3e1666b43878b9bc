//! Scaling up, and replacing lost executors.

use crate::TIMEOUT;
use evenkeel_tests::{
    control_plane::workspace,
    end_to_end::{TestEnv, USER, created, creates, duplicates, names, per_second, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use rustix::process::Signal;
use serde_json::json;
use std::{collections::BTreeMap, process::Command};

/// Runs the README's example, changing only its target.
pub async fn ramp(env: &mut TestEnv) {
    let target: usize = std::env::var("EVENKEEL_E2E_EXECUTORS")
        .map_or(200, |number| number.parse().expect("a number"));
    let fleet = env.fleet_without_policies("ramp").await;
    let example = std::fs::read_to_string(workspace().join("examples/kube.yaml"));
    let example = example.expect("the example");
    assert_eq!(example.matches("target: 500").count(), 1, "{example}");
    let file = fleet.write(
        "kube.yaml",
        &example.replace("target: 500", &format!("target: {target}")),
    );

    let output = fleet
        .run(&file)
        .args(["--cluster", "kube", "--until-converged", "--format", "json"])
        .run(TIMEOUT)
        .await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert!(output.err.is_empty(), "{}", output.errors());
    fleet.observer.assert_live_and_peak(target).await;

    let audit = env.plane.audit();
    let (posts, successful) = (creates(&audit, "ramp"), created(&audit, "ramp"));
    assert!(posts.iter().all(|post| post.user == USER));
    assert_eq!(
        (names(&successful).len(), duplicates(&successful)),
        (target, vec![])
    );
    assert!(
        posts.len() * 100 <= target * 105,
        "{} creates for {target} pods",
        posts.len()
    );

    for line in &output.out {
        assert!(line.json["type"].is_string(), "{}", line.text);
    }
    let summary = output.summary();
    assert_eq!(summary["at_target"], true);
    assert_eq!(
        (&summary["created"], &summary["deleted"]),
        (&json!(target), &json!(0))
    );
    assert_eq!(
        (&summary["lost"], &summary["findings"]),
        (&json!({}), &json!([]))
    );
    // On a slow machine, the driver may also retry the lease's creation and report delays in Events.
    let leases = audit.iter().filter(|event| {
        (&*event.verb, event.resource(), event.namespace()) == ("create", "leases", "ramp")
    });
    let events =
        "/apis/events.k8s.io/v1/namespaces/ramp/events?fieldSelector=reportingController=evenkeel";
    let events = env.admin.get(events).await.expect("a list");
    let events = events["items"].as_array().expect("items");
    assert_eq!(
        summary["api_calls"]["create"].as_u64(),
        Some((leases.count() + posts.len() + events.len()) as u64),
        "the lease, the pods and the Events: {summary} {events:?}"
    );
    let seconds = summary["seconds_to_target"].as_f64().expect("a number");
    eprintln!(
        "ramp: {target} executors, {} POSTs, {} Events, {:.0} creates/s, at target after {seconds:.1} s",
        posts.len(),
        events.len(),
        per_second(&successful)
    );
}

/// Another client deletes 50 of 100 pods. Each is replaced without a backoff, and the target is
/// never exceeded.
pub async fn deleted_by_kubectl(env: &mut TestEnv) {
    const TARGET: usize = 100;
    let fleet = env.fleet("deleted").await;
    let file = fleet.file(TARGET, "delete", json!({}));
    let mut child = fleet.run(&file).args(["--format", "json"]).start();
    child
        .wait_for_line("the fleet is at its target", TIMEOUT, |line| {
            line.at_target()
        })
        .await;

    let victims: Vec<_> = fleet.pods().await.into_iter().take(50).collect();
    let status = Command::new("kubectl")
        .arg("--kubeconfig")
        .arg(env.plane.kubeconfig())
        .args(["delete", "pod", "--namespace", "deleted", "--wait=false"])
        .args(&victims)
        .stdout(std::process::Stdio::null())
        .env("NO_PROXY", "127.0.0.1")
        .status();
    if !status.is_ok_and(|status| status.success()) {
        for victim in &victims {
            let path = format!("{}/{victim}", fleet.pods_path());
            env.admin.delete(&path, &json!({})).await.expect("deleted");
        }
    }
    let lost = |child: &evenkeel_tests::end_to_end::Child| {
        child
            .out()
            .iter()
            .filter(|line| line.notice("lost"))
            .count()
    };
    wait_until("all victims are reported as lost", TIMEOUT, async || {
        lost(&child) >= victims.len()
    })
    .await;
    let last_lost = child.out().iter().rposition(|line| line.notice("lost"));
    let from = last_lost.expect("a lost notice");
    child
        .wait_for_line_from(from, "the fleet is at its target again", TIMEOUT, |line| {
            line.at_target()
        })
        .await;

    let audit = env.plane.audit();
    // KWOK deletes each pod a second time once it has stopped, so use the first delete.
    let mut first: BTreeMap<&str, Timestamp> = BTreeMap::new();
    let deletes = audit
        .iter()
        .filter(|event| event.verb == "delete" && event.resource() == "pods");
    for event in deletes.filter(|event| event.namespace() == "deleted") {
        let at = first.entry(event.name()).or_insert(event.responded);
        *at = event.responded.min(*at);
    }
    let mut deletions: Vec<_> = first.into_values().collect();
    deletions.sort();
    assert_eq!(deletions.len(), victims.len());
    let successful = created(&audit, "deleted");
    let mut posts = successful[TARGET..].iter().map(|post| post.requested);
    let mut slowest = SignedDuration::ZERO;
    for deletion in &deletions {
        // Match the deletion with the first create that no earlier deletion was matched with.
        let post = posts.next().expect("a create for each deletion");
        let took = post.duration_since(*deletion);
        // The server notifies watchers before it responds to a delete, so a create may arrive just
        // before the response is logged.
        assert!(
            took > SignedDuration::from_millis(-100),
            "a create before its deletion: {took}"
        );
        // A backoff would take 30 seconds. The benchmark `ramp` times a replacement.
        assert!(
            took <= SignedDuration::from_secs(10),
            "{took} for a replacement"
        );
        slowest = slowest.max(took);
    }
    assert_eq!(posts.next(), None, "a create without a matching deletion");
    assert_eq!(duplicates(&successful), Vec::<&str>::new());
    fleet.observer.assert_live_and_peak(TARGET).await;
    eprintln!(
        "deleted_by_kubectl: the slowest replacement came after {} ms",
        slowest.as_millis()
    );

    child.signal(Signal::TERM);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert_eq!(output.summary()["lost"]["deleted_by_other"], victims.len());
}
