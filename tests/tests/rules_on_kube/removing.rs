//! SHRINK-2, LIVE-4: a lower target and a shutdown remove the right executors.

use crate::{TIMEOUT, config, fleet_builder, manually_scheduled_pod, pod, pod_name, template};
use evenkeel::{ExecutorId, GroupSpec, Shrink, Shutdown, Span, runtime::Identity};
use evenkeel_tests::{
    end_to_end::{TestEnv, wait_until},
    engine::Engine,
};
use std::{sync::Arc, time::Duration};

/// When the target goes 3, 6, 3 and the new pods get no node, the idle executors stay.
pub async fn pending_goes_first(env: &mut TestEnv) {
    let fleet = env.fleet("shrunk").await;
    let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    let (handle, unscheduled) = (&engine.handle, template(manually_scheduled_pod()));
    let mut group = evenkeel::defaults::group();
    group.roll.on_change = false;
    group.shrink = Shrink::Idle {
        timeout: Span::seconds(1),
    };
    let larger = GroupSpec::new(unscheduled).config(group).target(6);
    handle.set_group("workers", larger).expect("scaled");
    wait_until("six pods exist", TIMEOUT, async || {
        fleet.pods().await.len() == 6
    })
    .await;
    for sequence in 1..=3 {
        handle
            .idle(ExecutorId::new(1, sequence), 0)
            .expect("reported");
    }
    handle.scale("workers", 3).expect("scaled");
    wait_until("three pods remain", TIMEOUT, async || {
        fleet.pods().await.len() == 3
    })
    .await;
    let mut pods = fleet.pods().await;
    pods.sort();
    assert_eq!(pods, [1, 2, 3].map(|sequence| pod_name(&fleet, sequence)));
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// A shutdown waits for the lease of a driver that has crashed in another pod.
pub async fn shutdown_after_a_crash(env: &mut TestEnv) {
    let fleet = env.fleet("orphaned").await;
    let builder = || fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let cluster = Arc::new(fleet.cluster(env.kubeconfig()).await);
    let mut short_lease = config();
    short_lease.living.lease_duration = Span::seconds(10);
    let crashed = builder()
        .config(short_lease)
        .identity(Identity::synthetic("other-pod", 1));
    let crashed = crashed.start(cluster).expect("the fleet starts");
    wait_until("three pods exist", TIMEOUT, async || {
        fleet.pods().await.len() == 3
    })
    .await;
    drop(crashed);
    tokio::time::sleep(Duration::from_secs(2)).await;
    let engine = Engine::start(builder(), fleet.cluster(env.kubeconfig()).await);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}
