//! LIVE-4: a shutdown by a driver that does not hold the lease.

use crate::on_fake::{at_target, healthy_cluster, no_engine, serve, shut_down, start};
use evenkeel::{Diagnostic, Event, FakeCluster, Shutdown};
use std::time::Duration;
use tokio::time::{Instant, sleep};

fn pods(cluster: &FakeCluster) -> usize {
    cluster.world(|world| world.pods().count())
}

#[tokio::test(start_paused = true)]
async fn shutdown_deletes_the_executors_of_a_crashed_driver() {
    for (mode, seconds) in [
        (Shutdown::Delete, 0),
        (Shutdown::Delete, 5),
        (Shutdown::Drain, 10),
    ] {
        let cluster = healthy_cluster();
        let crashed = start(&cluster, no_engine(), &[("a", 3)]);
        at_target(&crashed).await;
        crashed
            .handle
            .shutdown(Shutdown::Leave)
            .expect("the fleet is running");
        sleep(Duration::from_secs(1)).await;
        let mut fleet = start(&cluster, no_engine(), &[("a", 3)]);
        sleep(Duration::from_secs(seconds)).await;
        assert_eq!(pods(&cluster), 3);
        shut_down(&mut fleet, mode).await;
        assert_eq!(pods(&cluster), 0, "{mode:?} after {seconds} s");
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_of_a_standby_ends_after_one_renewal_and_warns() {
    let cluster = healthy_cluster();
    let leader = start(&cluster, no_engine(), &[("a", 3)]);
    at_target(&leader).await;
    let (mut standby, since) = (start(&cluster, no_engine(), &[("a", 3)]), Instant::now());
    shut_down(&mut standby, Shutdown::Delete).await;
    assert!(since.elapsed() < Duration::from_secs(9));
    assert_eq!(pods(&cluster), 3);
    let events = serve(&mut standby, 1).await;
    let last = events.iter().rev().find_map(Event::warning);
    let last = last.and_then(|warning| warning.diagnostic());
    assert!(
        matches!(last, Some(Diagnostic::LeftToOtherDriver { .. })),
        "{events:?}"
    );
}
