//! Runs scripted faults, as docs/library/engine-testing.md describes them.

use crate::engine;
use evenkeel_testing::{Fault, Simulation, shared};
use std::time::Duration;

#[test]
fn scripted_faults() {
    let summary = Simulation::new()
        .driver(|cluster| engine::driver(cluster, shared(), None))
        .worker(|pod| engine::worker(pod.id(), shared()))
        .inject(Duration::from_secs(20), Fault::DriverCrash)
        .inject_with(Duration::from_secs(30), "node-1 hangs", |world| {
            world.silence_node("node-1");
        })
        .inject_with(Duration::from_secs(90), "node-1 reboots", |world| {
            world.reboot_node("node-1");
        })
        .max_latency(Duration::from_secs(1))
        .check(0..1);
    assert_eq!(summary.injected(Fault::DriverCrash), 1);
}
