//! Runs the engine on local processes.

mod engine;
#[cfg(test)]
mod simulation;

use evenkeel::{PodTemplate, ProcessCluster};
use std::{env, error::Error, sync::Arc};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    // Evenkeel sets these variables in every executor that it starts.
    if let Ok(id) = env::var("EVENKEEL_EXECUTOR_ID") {
        return Ok(engine::executor(&id, &env::var("EVENKEEL_URL")?).await?);
    }
    let cluster = ProcessCluster::open(&env::current_dir()?.join("state"), "squares")?;
    let template = PodTemplate::from_command("unused", [env::current_exe()?.to_string_lossy()])?;
    let sum = engine::driver(Arc::new(cluster), template, "127.0.0.1").await?;
    println!("the sum is {sum}");
    Ok(())
}
