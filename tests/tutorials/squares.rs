//! Sums the squares of 1 to 12 on a fleet of worker processes.

use evenkeel::core::{ExecutorId, input::Shutdown, output::Notice};
use evenkeel::{Event, Fleet, PodTemplate, process::ProcessCluster};
use std::{env, error::Error, io, sync::Arc, time::Duration};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    // Evenkeel sets this variable in every executor that it starts.
    match env::var("EVENKEEL_EXECUTOR_ID") {
        Ok(id) => executor(&id).await,
        Err(_) => driver().await,
    }
}

async fn executor(id: &str) -> Result<(), Box<dyn Error>> {
    let mut driver = TcpStream::connect(env::var("EVENKEEL_URL")?).await?;
    // Send the id, padded to 32 bytes.
    driver.write_all(format!("{id:32}").as_bytes()).await?;
    while let Ok(number) = driver.read_u64().await {
        tokio::time::sleep(Duration::from_millis(500)).await;
        if id.ends_with("-2") {
            std::process::exit(3); // The second executor crashes on purpose.
        }
        driver.write_u64(number * number).await?;
    }
    Ok(())
}

async fn run_task(executor: &mut TcpStream, number: u64) -> io::Result<u64> {
    executor.write_u64(number).await?;
    executor.read_u64().await
}

async fn driver() -> Result<(), Box<dyn Error>> {
    // 1. Describe an executor, and start a fleet of three.
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let template = PodTemplate::from_value(serde_json::json!({"spec": {"containers": [
        {"name": "executor", "image": "unused", "command": [env::current_exe()?]}
    ]}}))?;
    let cluster = ProcessCluster::open(&env::current_dir()?.join("state"), "squares")?;
    let mut fleet = Fleet::builder("squares")
        .group("workers", 3, template)
        .url(listener.local_addr()?.to_string())
        .start(Arc::new(cluster))?;

    let mut queue: Vec<u64> = (1..=12).collect();
    let (mut idle, mut running, mut sum) = (Vec::new(), JoinSet::new(), 0);
    while !queue.is_empty() || !running.is_empty() {
        tokio::select! {
            // 2. Report each executor that connects.
            connection = listener.accept() => {
                let (mut stream, mut id) = (connection?.0, [0; 32]);
                stream.read_exact(&mut id).await?;
                let id: ExecutorId = str::from_utf8(&id)?.trim().parse()?;
                fleet.handle.registered(id)?;
                idle.push((id, stream));
            }
            // 3. Collect a result, or queue the task again and report the failure.
            Some(finished) = running.join_next() => match finished? {
                (id, stream, _, Ok(square)) => {
                    sum += square;
                    idle.push((id, stream));
                }
                (id, _, number, Err(_)) => {
                    println!("task {number} will run again");
                    queue.push(number);
                    fleet.handle.failed(id, "the connection broke")?;
                }
            },
            // 4. Follow what happens to the executors.
            event = fleet.events.recv() => match event.ok_or("the fleet has ended")? {
                Event::Notice(Notice::Started { executor, .. }) => println!("started {executor}"),
                Event::Notice(Notice::Lost { executor, cause, .. }) => {
                    println!("lost {executor}: {}", cause.name());
                }
                _ => {}
            },
        }
        // Assigning tasks is the engine's job, so Evenkeel has no part in it.
        while !idle.is_empty()
            && let Some(number) = queue.pop()
        {
            let (id, mut stream) = idle.remove(0);
            running.spawn(async move {
                let result = run_task(&mut stream, number).await;
                (id, stream, number, result)
            });
        }
    }

    // 5. Delete the executors, and wait until they are gone.
    println!("the sum is {sum}");
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}
