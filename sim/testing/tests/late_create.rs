//! A create that has timed out may take effect after the fleet has ended (LIVE-4).

use crate::kit::{secs, serve, template};
use evenkeel::port::ListParams;
use evenkeel_testing::{Fault, Simulation, reached};
use tokio::time::sleep;

#[test]
fn pod_that_is_created_after_the_shutdown_is_not_a_leak() {
    Simulation::new()
        .driver(|cluster| async move {
            // A fault waits for its request only until the end of the fault period.
            sleep(secs(15)).await;
            serve(cluster.clone(), template(), 20).await;
            sleep(secs(300)).await;
            let listing = cluster.list(ListParams::default(), secs(30)).await;
            if listing.is_ok_and(|listing| !listing.pods.is_empty()) {
                reached("a late pod");
            }
        })
        .faults([Fault::LostResponse])
        .fault_period(secs(20))
        .max_latency(secs(1))
        .sometimes("a late pod")
        .check(0..40);
}
