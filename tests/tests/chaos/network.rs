//! The network between the command and the API server fails.

use crate::{TARGET, config};
use evenkeel_tests::end_to_end::{Fault, ManagedFleet, TestEnv};
use serde_json::json;
use std::{collections::BTreeSet, time::Duration};
use tokio::time::sleep;

/// The trouble comes in the middle of a ramp, and kills nobody.
async fn inject_during_ramp(env: &TestEnv, name: &str, fault: Fault, duration: Duration) {
    let (link, kubeconfig) = env.link().await;
    let managed = ManagedFleet::start(env.fleet(name).await, TARGET, config(), &kubeconfig);
    managed.wait_for_pods(10).await;
    link.set_fault(fault);
    sleep(duration).await;
    link.set_fault(Fault::None);
    managed.assert_recovers(env, &BTreeSet::new()).await;
}

/// Nobody is reached.
pub async fn cut(env: &mut TestEnv) {
    inject_during_ramp(env, "cut", Fault::Cut, Duration::from_secs(3)).await;
}

/// Each answer takes most of the time that a request has.
pub async fn slow(env: &mut TestEnv) {
    let delay = Duration::from_secs(1);
    inject_during_ramp(env, "slow", Fault::Slow(delay), Duration::from_secs(6)).await;
}

/// Each request arrives, and is told broken.
pub async fn reset(env: &mut TestEnv) {
    inject_during_ramp(env, "reset", Fault::Reset, Duration::from_secs(3)).await;
}

/// Each request arrives, and is told nothing.
pub async fn dropped_responses(env: &mut TestEnv) {
    inject_during_ramp(
        env,
        "unanswered",
        Fault::DropResponses,
        Duration::from_secs(5),
    )
    .await;
}

/// Requests that were given up, and sent again, arrive.
pub async fn late_requests(env: &mut TestEnv) {
    inject_during_ramp(env, "late", Fault::Held, Duration::from_secs(5)).await;
}

/// Connections go nowhere, and nobody says so: a watch that is silent for too long is replaced (SEE-4), and the many
/// connections that a quick ramp left idle cost no request each.
pub async fn half_open(env: &mut TestEnv) {
    let (link, kubeconfig) = env.link().await;
    let fleet = env.fleet("half-open").await;
    let mut config = config();
    config["ramp"] = json!("governed");
    let mut managed = ManagedFleet::start(fleet, TARGET * 3, config, &kubeconfig);
    managed.wait_for_target().await;
    link.set_fault(Fault::Silent);
    let killed = managed.delete_pods(&env.admin, 5).await;
    sleep(Duration::from_secs(3)).await;
    link.set_fault(Fault::None);
    managed.assert_recovers(env, &killed).await;
}
