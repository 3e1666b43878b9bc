//! Measures how the CPU time of each feature grows with the fleet, through each interface.

mod command;
mod driver;
mod fleet;
mod library;
mod operator;

use clap::{Parser, ValueEnum};
use std::{collections::BTreeMap, process::ExitCode};

/// A row is marked if a unit costs more than this many times as much in the larger fleet.
const MAX_UNIT_GROWTH: f64 = 1.3;

/// Times each feature at a usual size and at a multiple of it, and prints the worst growth first.
#[derive(Parser)]
#[command(bin_name = "cargo bench -p evenkeel-tests --bench growth --")]
struct Args {
    /// The interfaces to measure [default: all]
    interfaces: Vec<Interface>,
    /// The usual number of executors in one group
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(10..))]
    executors: u32,
    /// The usual number of groups
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(2..))]
    groups: u32,
    /// How many times larger the second fleet is
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(2..))]
    factor: u32,
    /// Number of rounds, of which the cheapest counts for each row and size
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// The seed for the groups' sizes, and for the executors and groups that are chosen
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Passed by cargo bench, but not by cargo test
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Interface {
    /// The Rust API, including the fake cluster
    Rust,
    /// The command's subcommands
    Command,
    /// The control API, the dashboard's requests and the Python client
    Driver,
    /// The operator, on the tests' control plane
    Operator,
}

/// The size of the fleets in one measurement.
#[derive(Clone, Copy)]
struct Size {
    executors: u32,
    groups: u32,
    seed: u64,
}

/// The lowest CPU seconds per unit so far, by interface, feature and unit.
#[derive(Default)]
struct Costs(BTreeMap<[&'static str; 3], f64>);

impl Costs {
    fn record(&mut self, row: [&'static str; 3], seconds: f64, units: u32) {
        let cost = self.0.entry(row).or_insert(f64::INFINITY);
        *cost = cost.min(seconds / f64::from(units));
    }

    /// Repeats `action`, which handles `units`, until the coarse CPU clock `cpu` is precise enough.
    fn repeat(
        &mut self,
        row: [&'static str; 3],
        units: u32,
        cpu: impl Fn() -> f64,
        mut action: impl FnMut(),
    ) {
        const MIN_SECONDS: f64 = 0.4;
        let (before, mut total) = (cpu(), 0);
        while cpu() - before < MIN_SECONDS {
            action();
            total += units;
        }
        self.record(row, cpu() - before, total);
    }
}

fn main() -> ExitCode {
    let args = Args::parse();
    if !args.bench {
        println!("this benchmark only runs under cargo bench");
        return ExitCode::SUCCESS;
    }
    let interfaces = match &args.interfaces[..] {
        [] => Interface::value_variants(),
        chosen => chosen,
    };
    let mut costs = [Costs::default(), Costs::default()];
    for _ in 0..args.rounds {
        for interface in interfaces {
            for (costs, factor) in costs.iter_mut().zip([1, args.factor]) {
                let size = Size {
                    executors: args.executors * factor,
                    groups: args.groups * factor,
                    seed: args.seed,
                };
                match interface {
                    Interface::Rust => library::measure(size, costs),
                    Interface::Command => command::measure(size, costs),
                    Interface::Driver => driver::measure(size, costs),
                    Interface::Operator => operator::measure(size, costs),
                }
            }
        }
    }
    print_table(&costs, args.factor.into());
    ExitCode::SUCCESS
}

/// Prints the rows in Markdown, and marks those that grow faster than their job.
fn print_table([usual, large]: &[Costs; 2], factor: f64) {
    let mut rows = Vec::from_iter(usual.0.iter().map(|(row, cost)| (row, *cost, large.0[row])));
    rows.sort_by(|a, b| (b.2 / b.1).total_cmp(&(a.2 / a.1)));
    println!("| interface | feature | unit | µs per unit | at {factor} times the size | growth |");
    println!("| --- | --- | --- | ---: | ---: | ---: |");
    for ([interface, feature, unit], usual, large) in rows {
        let mark = if large / usual > MAX_UNIT_GROWTH {
            "**"
        } else {
            ""
        };
        let (growth, usual, large) = (factor * large / usual, usual * 1e6, large * 1e6);
        let digits = usize::from(usual < 100.0);
        println!(
            "| {interface} | {feature} | {unit} | {usual:.digits$} | {large:.digits$} | {mark}{growth:.1}{mark} |"
        );
    }
}
