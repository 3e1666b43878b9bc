//! How fast fleets grow, and what that costs: Evenkeel, a bare kube-rs loop and a ReplicaSet take turns on one real control
//! plane. `cargo bench -p evenkeel-tests --bench ramp`, or `… -- --help`.

mod bare_loop;
mod ramps;
mod table;

use clap::Parser;
use evenkeel_tests::{
    control_plane::{ControlPlane, assets, missing_message},
    end_to_end::TestEnv,
};
use ramps::{Contender, Ramp, clear, ramp};
use std::{path::PathBuf, process::ExitCode};

/// Measures how fast fleets grow on a real control plane, and what that costs: Evenkeel, a bare kube-rs loop (32 creates in
/// flight, the same watch open, decoded and dropped), and a ReplicaSet.
#[derive(Parser)]
#[command(name = "cargo bench -p evenkeel-tests --bench ramp --")]
struct Arguments {
    /// How many executors; each number is measured for itself
    #[arg(default_values_t = [1000, 5000])]
    executors: Vec<usize>,
    /// How often each contender takes its turn; the medians are shown
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Only these
    #[arg(long, value_delimiter = ',', value_name = "CONTENDER")]
    only: Vec<Contender>,
    /// Let nothing schedule and run the pods: there are creates, and no changes of status
    #[arg(long)]
    no_nodes: bool,
    /// Given by cargo bench
    #[arg(long, hide = true)]
    bench: bool,
    /// Given by ourselves: be the bare loop, in that namespace
    #[arg(long, hide = true, requires = "kubeconfig")]
    bare_loop: Option<String>,
    #[arg(long, hide = true)]
    kubeconfig: Option<PathBuf>,
}

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if !arguments.bench {
        // `cargo test --benches` only looks whether it starts.
        println!("measures only where cargo bench starts it");
        return ExitCode::SUCCESS;
    }
    if let (Some(namespace), Some(kubeconfig)) = (&arguments.bare_loop, &arguments.kubeconfig) {
        let pods = u32::try_from(arguments.executors[0]).expect("fewer pods");
        let ended = bare_loop::run(kubeconfig, namespace, pods).await;
        eprintln!("the bare loop has ended: {ended:?}");
        return ExitCode::FAILURE;
    }
    if assets().is_none() {
        eprintln!("{}", missing_message());
        return ExitCode::FAILURE;
    }
    for executors in &arguments.executors {
        measure(&arguments, *executors).await;
    }
    ExitCode::SUCCESS
}

/// Measures ramps to that many executors.
async fn measure(arguments: &Arguments, executors: usize) {
    let mut ramps: Vec<Ramp> = Vec::new();
    for round in 1..=arguments.rounds.max(1) {
        // Each round has a server of its own, so that none is older than another.
        let nodes = if arguments.no_nodes {
            0
        } else {
            executors / 1000 + 1
        };
        let plane = ControlPlane::builder()
            .scheduler(nodes > 0)
            .controller_manager(true)
            .kwok_nodes(nodes)
            .api_server_flag("--audit-log-maxsize=10000");
        let env = TestEnv::with_control_plane(plane.start().await).await;
        let mut turns: Vec<_> = Contender::ALL
            .into_iter()
            .filter(|contender| arguments.only.is_empty() || arguments.only.contains(contender))
            // The manager's own limit of 20 requests a second decides about it: once is enough.
            .filter(|contender| round == 1 || *contender != Contender::ReplicaSet)
            .collect();
        if round % 2 == 0 {
            turns.reverse();
        }
        if round == 1 && turns.contains(&Contender::Evenkeel) {
            ramps.push(ramp(&env, Contender::Evenkeel, "empty", 0, false).await);
        }
        // The server's first creates are slow: nobody is to pay for that.
        let mut last = "warm-up".to_owned();
        ramp(&env, Contender::BareLoop, &last, 200, nodes > 0).await;
        for contender in turns {
            clear(&env, &last).await;
            let name = format!("{}-{round}", contender.name());
            let result = ramp(&env, contender, &name, executors, nodes > 0).await;
            println!(
                "{executors} executors, round {round}: {}",
                table::line(&result)
            );
            ramps.push(result);
            last = name;
        }
    }
    println!("\n{}", table::medians(executors, &ramps));
}
