//! Runs the engine on a simulated cluster.

use crate::engine;
use evenkeel::PodTemplate;
use evenkeel_testing::Simulation;

#[test]
fn sum_survives_faults() {
    Simulation::new()
        .turmoil(|_| {})
        .driver(|cluster| async {
            let template = PodTemplate::from_image("squares:1").unwrap();
            let sum = engine::driver(cluster, template, "driver").await;
            sum.map(|sum| assert_eq!(sum, 9455))
        })
        .worker(|pod| async move {
            let variable = |name| pod.env(name).unwrap();
            engine::executor(variable("EVENKEEL_EXECUTOR_ID"), variable("EVENKEEL_URL")).await
        })
        .check(0..50);
}
