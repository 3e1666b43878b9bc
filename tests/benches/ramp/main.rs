//! Measures the speed and cost of scaling up, and the time to replace a failed pod. Evenkeel,
//! client-go, a bare kube-rs loop and a ReplicaSet take turns on one real control plane. Run with
//! `cargo bench -p evenkeel-tests --bench ramp`, or add `-- --help`. `EVENKEEL_BIN` selects a
//! command that is already built.

mod bare_loop;
mod client_go;
mod ramps;
mod replacement;
mod table;

use clap::Parser;
use evenkeel_tests::{
    control_plane::{ControlPlane, assets, missing_message},
    end_to_end::{TestEnv, binary},
};
use ramps::{BASELINE, Contender, Ramp, clear, ramp};
use std::{path::PathBuf, process::ExitCode};

/// Measures the speed and cost of scaling up on a real control plane. Compares Evenkeel, client-go
/// (protobuf, 128 creates in flight), a bare kube-rs loop (32 in flight) and a ReplicaSet. Each
/// watches the pods that it creates.
#[derive(Parser)]
#[command(name = "cargo bench -p evenkeel-tests --bench ramp --")]
struct Arguments {
    /// Numbers of executors, each measured separately
    #[arg(default_values_t = [1000, 5000])]
    executors: Vec<usize>,
    /// Number of runs per contender; the medians are shown
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Run only these contenders
    #[arg(long, value_delimiter = ',', value_name = "CONTENDER")]
    only: Vec<Contender>,
    /// Also measure this `evenkeel` binary, such as a build with another profile
    #[arg(long, value_name = "BINARY", required_if_eq("only", "baseline"))]
    baseline: Option<PathBuf>,
    /// Do not schedule or run the pods, so that there are creates but no status changes
    #[arg(long)]
    no_nodes: bool,
    /// Number of pod failures whose replacement is timed, for Evenkeel and a ReplicaSet
    #[arg(long, default_value_t = 41, value_name = "N")]
    failures: usize,
    /// Passed by cargo bench
    #[arg(long, hide = true)]
    bench: bool,
    /// Internal: run as the bare loop in this namespace
    #[arg(long, hide = true, requires = "kubeconfig")]
    bare_loop: Option<String>,
    #[arg(long, hide = true)]
    kubeconfig: Option<PathBuf>,
}

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if !arguments.bench {
        // `cargo test --benches` only checks that the benchmark starts.
        println!("this benchmark only runs under cargo bench");
        return ExitCode::SUCCESS;
    }
    if let (Some(namespace), Some(kubeconfig)) = (&arguments.bare_loop, &arguments.kubeconfig) {
        let pods = u32::try_from(arguments.executors[0]).expect("the number of pods fits in u32");
        let ended = bare_loop::run(kubeconfig, namespace, pods).await;
        eprintln!("the bare loop exited: {ended:?}");
        return ExitCode::FAILURE;
    }
    if assets().is_none() {
        eprintln!("{}", missing_message());
        return ExitCode::FAILURE;
    }
    if let Some(baseline) = &arguments.baseline {
        BASELINE.get_or_init(|| baseline.clone());
    }
    // Build the contenders first, so that no build runs beside a control plane.
    let _ = (binary(), client_go::binary());
    for executors in &arguments.executors {
        measure(&arguments, *executors).await;
    }
    if arguments.failures > 0 {
        println!("{}", replacement::measure(arguments.failures).await);
    }
    ExitCode::SUCCESS
}

/// Measures scale-ups to `executors` executors.
async fn measure(arguments: &Arguments, executors: usize) {
    let mut ramps: Vec<Ramp> = Vec::new();
    for round in 1..=arguments.rounds.max(1) {
        // Each round gets a fresh server, so that all rounds start from the same state.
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
            .filter(|contender| *contender != Contender::Baseline || arguments.baseline.is_some())
            // The ReplicaSet is bound by the controller manager's limit of 20 requests per second,
            // so one run is enough.
            .filter(|contender| round == 1 || *contender != Contender::ReplicaSet)
            .collect();
        if round % 2 == 0 {
            turns.reverse();
        }
        if round == 1 && turns.contains(&Contender::Evenkeel) {
            ramps.push(ramp(&env, Contender::Evenkeel, "empty", 0, false).await);
        }
        // Warm up the server, because its first creates are slow.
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
