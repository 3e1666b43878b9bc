//! An engine that keeps its queue in Redis and its results in SQLite. It knows nothing about the
//! simulation, and the name of a planted bug among its arguments switches that bug on.
//!
//! ```sh
//! queue-engine driver WORKER_COMMAND...
//! queue-engine worker [BUG]
//! ```
//!
//! A worker connects to the Service `engine`, and sends its id. For each number that it receives, it
//! streams the first three multiples, and then `end`. Each message is a line.

mod driver;
mod queue;
mod results;
mod worker;

use std::{env, error::Error};

type Result<T = ()> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const PORT: u16 = 7000;

fn has_bug(name: &str) -> bool {
    env::args().any(|it| it == name)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result {
    let mut args = env::args().skip(1);
    match args.next().as_deref() {
        Some("driver") => driver::run(args.collect()).await,
        Some("worker") => worker::run().await,
        _ => Err("the first argument must be `driver` or `worker`".into()),
    }
}
