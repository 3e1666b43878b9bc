//! A fleet at its target sends almost no requests to the API server.

use crate::TIMEOUT;
use evenkeel_tests::{
    control_plane::AuditEvent,
    end_to_end::{TestEnv, USER},
};
use jiff::Timestamp;
use rustix::process::Signal;
use serde_json::json;
use std::{collections::BTreeMap, time::Duration};

/// Bounds of the renewal interval in seconds. The 15 s lease is renewed after slightly less than a
/// third of its duration, so that it cannot expire during a renewal.
const RENEW_INTERVAL: [u64; 2] = [4, 5];
/// The relist interval in seconds (SEE-4).
const RELIST_INTERVAL: u64 = 300;
/// The shortest server-side timeout that a watch requests, in seconds.
const MIN_WATCH_TIMEOUT: u64 = 270;

/// An idle fleet only renews its lease, reopens watches that the server has closed, and lists twice
/// in ten minutes.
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
    // Let the remaining requests of the scale-up finish.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let from = Timestamp::now();
    tokio::time::sleep(Duration::from_secs(seconds)).await;

    let mut calls: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let audit = env.plane.audit();
    let fleet_requests = audit
        .iter()
        .filter(|event| event.user() == USER && event.namespace() == "quiet");
    // A watch is logged when it starts and when it ends. All other requests are logged only when
    // they end.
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
    // Allow one extra watch: on a busy machine, the server closes a watch that it considers too
    // slow.
    at_most(("watch", "pods"), seconds / MIN_WATCH_TIMEOUT + 1);
    assert_eq!(calls, BTreeMap::new());

    child.signal(Signal::TERM);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
}
