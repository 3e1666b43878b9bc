//! Benchmarks the async shell at scale: fleets like examples/churn.yaml on one fake cluster, in
//! virtual time. Prints the API requests and this machine's resource usage.

use clap::Parser;
use evenkeel::{
    Event, Fleet, Running,
    core::output::Notice,
    fake::{FakeCluster, Rate, World, WorldConfig},
    file::{self, FleetFile},
    port::{Cluster as _, Inspect as _},
};
use evenkeel_tests::usage::Usage;
use futures::future::join_all;
use std::{collections::BTreeMap, error::Error, path::Path, sync::Arc, time::Duration};
use tokio::time::{Instant, timeout_at};

/// Runs fleets with a total of N executors, of which 1% crash each minute.
#[derive(Parser)]
#[command(bin_name = "cargo bench -p evenkeel-tests --bench shell --")]
struct Args {
    /// Total number of executors
    #[arg(value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(100..=200_000))]
    executors: u32,
    /// Number of fleets to divide the executors among
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=100))]
    fleets: u32,
    /// Minutes of virtual time to run after all executors have started
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    minutes: u32,
    /// Passed by cargo bench, but not by cargo test
    #[arg(long, hide = true)]
    bench: bool,
}

/// A running fleet, with counts of its started and lost executors.
struct BenchFleet {
    running: Running,
    cluster: FakeCluster,
    target: u64,
    started: u64,
    lost: u64,
}

impl BenchFleet {
    fn start(file: &FleetFile, cluster: FakeCluster, target: u64) -> Result<Self, Box<dyn Error>> {
        let mut specs = file.desired_groups();
        for spec in specs.values_mut() {
            spec.target = target;
        }
        let running = Fleet::builder(cluster.fleet())
            .desired_groups(specs)
            .templates(file.templates())
            .config(file.config.clone())
            .start(Arc::new(cluster.clone()))?;
        Ok(Self {
            running,
            cluster,
            target,
            started: 0,
            lost: 0,
        })
    }

    /// Waits until the target number of executors has started.
    async fn grow(&mut self) {
        while self.started < self.target {
            let event = self.running.events.recv().await;
            self.record(&event.expect("the fleet is running"));
        }
    }

    async fn run_until(&mut self, end: Instant) {
        while let Ok(Some(event)) = timeout_at(end, self.running.events.recv()).await {
            self.record(&event);
        }
    }

    fn record(&mut self, event: &Event) {
        match event {
            Event::Notice(Notice::Started { .. }) => self.started += 1,
            Event::Notice(Notice::Lost { .. }) => self.lost += 1,
            _ => {}
        }
    }

    fn current(&self) -> u64 {
        let status = self.running.handle.status().borrow().clone();
        status.groups.values().map(|group| group.counting).sum()
    }
}

/// Returns the total number of requests sent by all fleets, by verb.
fn calls(fleets: &[BenchFleet]) -> BTreeMap<&'static str, u64> {
    let mut sum = BTreeMap::new();
    for (verb, count) in fleets.iter().flat_map(|fleet| fleet.cluster.calls()) {
        *sum.entry(verb).or_default() += count;
    }
    sum
}

fn format_calls(calls: impl Iterator<Item = (&'static str, f64)>) -> String {
    let calls: Vec<String> = calls.map(|(verb, n)| format!("{n:.1} {verb}")).collect();
    calls.join(", ")
}

// With tokio's clock paused, time jumps to the next moment at which something happens.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut args = Args::parse();
    if !args.bench {
        (args.executors, args.fleets, args.minutes) = (100, 2, 5);
    }
    let path = Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../examples/churn.yaml"
    ));
    let file = file::read(path)?;
    let mut fault_profile = file.fault_profile().cloned().unwrap_or_default();
    fault_profile.crash_rate = Rate::per_minute(args.executors / 100);
    let world = World::new(WorldConfig::default().with_fault_profile(fault_profile));
    let cluster = FakeCluster::new(world, &file.fleet);
    let (real_start, virtual_start) = (std::time::Instant::now(), Instant::now());
    let target = u64::from(args.executors / args.fleets);
    let fleets = (1..=args.fleets).map(|nth| {
        let fleet_cluster = cluster.for_fleet(&format!("{}-{nth}", file.fleet));
        BenchFleet::start(&file, fleet_cluster, target)
    });
    let mut fleets: Vec<BenchFleet> = fleets.collect::<Result<_, _>>()?;

    join_all(fleets.iter_mut().map(BenchFleet::grow)).await;
    let ramp = calls(&fleets);
    println!(
        "{} × {target} executors, all started after {:.0} s: {}",
        args.fleets,
        virtual_start.elapsed().as_secs_f64(),
        format_calls(ramp.iter().map(|(verb, count)| (*verb, *count as f64))),
    );

    let minutes = f64::from(args.minutes);
    let end = Instant::now() + Duration::from_secs(60 * u64::from(args.minutes));
    join_all(fleets.iter_mut().map(|fleet| fleet.run_until(end))).await;
    let since = calls(&fleets).into_iter().map(|(verb, count)| {
        let before = ramp.get(verb).copied().unwrap_or(0);
        (verb, (count - before) as f64 / minutes)
    });
    println!(
        "{minutes} min with 1% lost per minute; requests per minute: {}",
        format_calls(since)
    );
    for fleet in &fleets {
        assert_eq!(
            fleet.current(),
            target,
            "all lost executors must be replaced"
        );
    }
    let usage = Usage::of(std::process::id()).unwrap_or_default();
    println!(
        "{} started, {} lost; {:.1} s, {:.1} s of CPU, {} MiB at the peak",
        fleets.iter().map(|fleet| fleet.started).sum::<u64>(),
        fleets.iter().map(|fleet| fleet.lost).sum::<u64>(),
        real_start.elapsed().as_secs_f64(),
        usage.cpu,
        usage.peak >> 20,
    );
    Ok(())
}
