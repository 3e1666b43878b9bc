//! Tests a job queue against all kinds of faults, and prints how long that took.
//!
//! ```sh
//! cargo run --profile simulation -p evenkeel-testing --example jobs [SEEDS]
//! ```

mod engine;

use evenkeel_testing::{Fault, Simulation, shared};
use std::{env, error::Error, time::Instant};

fn main() -> Result<(), Box<dyn Error>> {
    let seeds = env::args().nth(1).map_or(Ok(500), |text| text.parse())?;
    let start = Instant::now();

    let summary = Simulation::new()
        .driver(|cluster| engine::driver(cluster, shared(), None))
        .worker(|pod| engine::worker(pod.id(), shared()))
        .check(0..seeds);

    println!(
        "{} seeds passed in {:.1?}",
        summary.seeds(),
        start.elapsed()
    );
    for &fault in Fault::ALL {
        println!("{:>7} {fault:?}", summary.injected(fault));
    }
    Ok(())
}
