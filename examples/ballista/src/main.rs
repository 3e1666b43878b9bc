//! A Ballista scheduler whose executors are managed by Evenkeel and scale with the load.
//!
//! `scheduler` serves any Ballista client. `query` is a client that generates the TPC-H tables and
//! queries them. Executors run this same binary, as local processes or, with `--image IMAGE`, as
//! pods.

mod address;
mod executor;
mod executors;
mod query;
mod repair;
mod scheduler;
mod slots;
mod tables;

use clap::{Parser, Subcommand};
use std::{net::SocketAddr, path::PathBuf};

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// Run SQL with Ballista on executors that Evenkeel manages
#[derive(Debug, Parser)]
struct Cli {
    /// The scheduler's address
    #[arg(long, global = true, default_value = "127.0.0.1:50050", value_parser = address::parse)]
    address: SocketAddr,
    /// Directory for the tables and the state of local executor processes
    #[arg(long, global = true, default_value = "target/ballista")]
    folder: PathBuf,
    /// The TPC-H scale factor of the tables, if they are generated
    #[arg(long, global = true, default_value_t = 0.1)]
    scale: f64,
    #[command(subcommand)]
    role: Role,
}

#[derive(Debug, Subcommand)]
enum Role {
    /// Run the scheduler until Ctrl-C
    Scheduler {
        /// Maximum number of executors
        #[arg(long = "executors", value_name = "N", default_value_t = 4)]
        max_executors: u64,
        /// Run executors as pods of this image, which must contain this binary at /ballista
        #[arg(long)]
        image: Option<String>,
        /// Run this query, print the result and exit; may be repeated
        #[arg(long = "query", value_name = "SQL")]
        queries: Vec<String>,
    },
    /// Run a query on the TPC-H tables and print the result
    Query {
        /// SQL query to run (default: TPC-H query 5)
        #[arg(default_value = include_str!("revenue.sql"), hide_default_value = true)]
        sql: String,
        /// Run the query in this process, without a scheduler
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
    let tables = tables::Tables {
        folder: folder.join("tables"),
        scale: cli.scale,
    };
    match cli.role {
        Role::Scheduler {
            max_executors,
            image,
            queries,
        } => {
            let client = query::run_all(&queries, address, &tables);
            scheduler::run(address, folder, max_executors, image, client).await
        }
        Role::Query { sql, here } => query::run(&sql, (!here).then_some(address), &tables).await,
        Role::Executor => executor::run().await,
    }
}
