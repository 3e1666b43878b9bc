//! Keeps a number of copies of a command running on Slurm, until Ctrl-C.

use clap::Parser;
use evenkeel::{
    Config, EngineMode, Event, Fleet, Notice, Shutdown,
    backend::{BackendCluster, JobTemplate, Options},
};
use slurm_fleet::Slurm;
use std::{error::Error, path::PathBuf, process::ExitCode, sync::Arc, time::Duration};

/// Keeps copies of a command running as Slurm jobs. Ctrl-C cancels them. After a crash, the same
/// command line adopts them.
#[derive(Parser)]
struct Args {
    /// The fleet's name.
    #[arg(long, default_value = "demo")]
    fleet: String,
    /// The directory for the fleet's state and the jobs' logs. The nodes must be able to write it.
    #[arg(long)]
    state_dir: PathBuf,
    /// The number of jobs.
    #[arg(long, default_value = "3")]
    jobs: u64,
    /// The time between two calls of `squeue`.
    #[arg(long, value_name = "SECONDS", default_value = "10")]
    poll: u64,
    /// The partition to submit to.
    #[arg(long)]
    partition: Option<String>,
    /// The command that each job runs.
    #[arg(required = true, last = true)]
    command: Vec<String>,
}

fn print(event: &Event) {
    match event {
        Event::Notice(Notice::Started {
            executor, adopted, ..
        }) => println!(
            "{executor} {}",
            if *adopted { "adopted" } else { "started" }
        ),
        Event::Notice(Notice::Lost {
            executor,
            cause,
            evidence,
        }) => match evidence.exit_code {
            Some(code) => println!("{executor} lost: {}, exit code {code}", cause.name()),
            None => println!("{executor} lost: {}", cause.name()),
        },
        event => println!("{event}"),
    }
}

async fn run(args: Args) -> Result<(), Box<dyn Error>> {
    let mut template = JobTemplate::new(args.command);
    if let Some(partition) = &args.partition {
        template = template.option("partition", partition);
    }
    let slurm = Slurm::new(&args.fleet, &args.state_dir);
    let options = Options::default().with_poll_interval(Duration::from_secs(args.poll));
    let cluster = BackendCluster::open(slurm, &args.fleet, &args.state_dir, options)?;
    // The jobs register with no engine, so a running job counts as ready.
    let config = Config {
        engine: EngineMode::None,
        ..Config::default()
    };
    let mut fleet = Fleet::builder(args.fleet)
        .config(config)
        .group("jobs", args.jobs, template.build()?)
        .start(Arc::new(cluster))?;
    let handle = fleet.handle.clone();
    tokio::spawn(async move {
        if tokio::signal::ctrl_c().await.is_ok() {
            let _ = handle.shutdown(Shutdown::Delete);
        }
    });
    while let Some(event) = fleet.events.recv().await {
        print(&event);
    }
    Ok(fleet.finished().await?)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match run(Args::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("slurm-fleet: {error}");
            ExitCode::FAILURE
        }
    }
}
