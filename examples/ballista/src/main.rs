//! A Ballista scheduler that has its executors kept by Evenkeel: they come with the tasks, and go
//! after them.
//!
//! `scheduler` serves any Ballista client. `query` is one, for TPC-H's tables, which it makes.
//! Executors are processes of this machine, or with `--image IMAGE` pods; they run this same
//! program.

mod executor;
mod executors;
mod query;
mod repair;
mod scheduler;
mod tables;

use clap::{Parser, Subcommand};
use std::{net::SocketAddr, path::PathBuf};

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// Runs SQL with Ballista, on executors that Evenkeel keeps
#[derive(Debug, Parser)]
struct Cli {
    /// The scheduler's address
    #[arg(long, global = true, default_value = "127.0.0.1:50050")]
    address: SocketAddr,
    /// Where the tables are, and what is known of executors that are processes
    #[arg(long, global = true, default_value = "target/ballista")]
    folder: PathBuf,
    #[command(subcommand)]
    role: Role,
}

#[derive(Debug, Subcommand)]
enum Role {
    /// Schedule what clients ask for, until Ctrl-C
    Scheduler {
        /// The most executors at a time
        #[arg(long = "executors", default_value_t = 4)]
        most: u64,
        /// Run executors as pods of this image, which has this program as /ballista
        #[arg(long)]
        image: Option<String>,
    },
    /// Run a query on TPC-H's tables, and print its rows
    Query {
        /// One of TPC-H's queries where none is given
        #[arg(default_value = include_str!("revenue.sql"), hide_default_value = true)]
        sql: String,
        /// Run it in this process, without a scheduler
        #[arg(long)]
        here: bool,
    },
    #[command(hide = true)]
    Executor,
}

#[tokio::main]
async fn main() -> Outcome {
    let cli = Cli::parse();
    let (address, folder) = (cli.address, &*cli.folder);
    match cli.role {
        Role::Scheduler { most, image } => scheduler::run(address, folder, most, image).await,
        Role::Query { sql, here } => query::run(&sql, (!here).then_some(address), folder).await,
        Role::Executor => executor::run().await,
    }
}
