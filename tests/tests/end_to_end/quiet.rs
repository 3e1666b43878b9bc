//! A fleet at its target asks the API server for next to nothing.

use crate::TIMEOUT;
use evenkeel_tests::{
    control_plane::AuditEvent,
    end_to_end::{TestEnv, USER},
};
use jiff::Timestamp;
use rustix::process::Signal;
use serde_json::json;
use std::{collections::BTreeMap, time::Duration};

/// The lease is renewed every third of its 15 s, and a little sooner, so that it does not run out meanwhile.
const RENEW_INTERVAL: [u64; 2] = [4, 5];
/// SEE-4.
const RELIST_INTERVAL: u64 = 300;
/// A watch has the server end it after this at the soonest.
const MIN_WATCH_TIMEOUT: u64 = 270;

/// The lease's renewals; a watch where the server has ended the last; two listings in ten minutes; and nothing else.
pub async fn quiet(env: &mut TestEnv) {
    let seconds: u64 = std::env::var("EVENKEEL_E2E_QUIET")
        .map_or(20, |seconds| seconds.parse().expect("a number of seconds"));
    let fleet = env.fleet("quiet").await;
    let file = fleet.file(50, "delete", json!({}));
    let mut child = fleet.run(&file).args(["--format", "json"]).start();
    child
        .wait_for_line("the fleet is at its target", TIMEOUT, |line| {
            line.at_target()
        })
        .await;
    // What the ramp has begun is over.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let from = Timestamp::now();
    tokio::time::sleep(Duration::from_secs(seconds)).await;

    let mut calls: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let audit = env.plane.audit();
    let fleet_requests = audit
        .iter()
        .filter(|event| event.user() == USER && event.namespace() == "quiet");
    // A watch is told when it begins and when it ends, all others when they end.
    let counts_once =
        |event: &&AuditEvent| (event.verb == "watch") == (event.stage == "ResponseStarted");
    for event in fleet_requests
        .filter(|event| event.requested >= from)
        .filter(counts_once)
    {
        *calls
            .entry((event.verb.as_str(), event.resource()))
            .or_default() += 1;
    }
    eprintln!("quiet: in {seconds} s {calls:?}");
    let renewals = calls.remove(&("update", "leases")).unwrap_or_default();
    let [max, min] = RENEW_INTERVAL.map(|every| seconds / every);
    assert!(
        (min.saturating_sub(1)..=max + 1).contains(&renewals),
        "{renewals} renewals in {seconds} s"
    );
    let mut at_most = |call, number| {
        let times = calls.remove(&call).unwrap_or_default();
        assert!(times <= number, "{times} times {call:?} in {seconds} s");
    };
    at_most(("list", "pods"), seconds / RELIST_INTERVAL);
    // One more: on a busy machine the server ends a watch that it finds too slow.
    at_most(("watch", "pods"), seconds / MIN_WATCH_TIMEOUT + 1);
    assert_eq!(calls, BTreeMap::new());

    child.signal(Signal::TERM);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
}
