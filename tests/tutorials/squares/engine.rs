//! Sums the squares of 1 to 30 on a fleet of executors.

use evenkeel::{Cluster, Event, ExecutorId, Fleet, Notice, PodTemplate, Shutdown};
use std::{error::Error, io, sync::Arc, time::Duration};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::JoinSet;

#[cfg(test)]
use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};
#[cfg(not(test))]
use tokio::net::{TcpListener, TcpStream};

/// Squares numbers until the driver closes the connection.
pub async fn executor(id: &str, driver: &str) -> io::Result<()> {
    let mut driver = TcpStream::connect(driver).await?;
    // Send the id, padded to 32 bytes.
    driver.write_all(format!("{id:32}").as_bytes()).await?;
    while let Ok(number) = driver.read_u64().await {
        tokio::time::sleep(Duration::from_millis(500)).await;
        driver.write_u64(number * number).await?;
    }
    Ok(())
}

async fn read_id(executor: &mut TcpStream) -> Option<ExecutorId> {
    let mut id = [0; 32];
    executor.read_exact(&mut id).await.ok()?;
    str::from_utf8(&id).ok()?.trim().parse().ok()
}

async fn run_task(executor: &mut TcpStream, number: u64) -> io::Result<u64> {
    executor.write_u64(number).await?;
    executor.read_u64().await
}

/// Returns the sum. The driver listens on the address `bind`, and executors reach it at `host`.
pub async fn driver(
    cluster: Arc<dyn Cluster>,
    template: PodTemplate,
    bind: &str,
    host: &str,
) -> Result<u64, Box<dyn Error>> {
    // 1. Start a fleet of three executors.
    let listener = TcpListener::bind((bind, 0)).await?;
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", 3, template)
        .url(format!("{host}:{}", listener.local_addr()?.port()))
        .start(cluster)?;

    let mut queue: Vec<u64> = (1..=30).collect();
    let (mut idle, mut running, mut sum) = (Vec::new(), JoinSet::new(), 0);
    while !queue.is_empty() || !running.is_empty() {
        tokio::select! {
            biased;
            // 2. Report each executor that connects.
            connection = listener.accept() => {
                let (mut stream, _) = connection?;
                if let Some(id) = read_id(&mut stream).await {
                    fleet.handle.registered(id)?;
                    idle.push((id, stream));
                }
            }
            // 3. Collect a result, or report the failure.
            Some(finished) = running.join_next() => match finished? {
                (id, stream, _, Ok(square)) => {
                    sum += square;
                    idle.push((id, stream));
                }
                (id, _, number, Err(error)) => {
                    fleet.handle.failed(id, format!("task {number}: {error}"))?;
                }
            },
            // 4. Let an executor go when Evenkeel asks for it.
            event = fleet.events.recv() => {
                let event = event.ok_or("the fleet has ended")?;
                if let Event::Notice(Notice::Drain { executor, .. }) = event {
                    fleet.handle.drained(executor)?;
                }
                #[cfg(not(test))]
                println!("{event}");
            }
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
    fleet.handle.shutdown(Shutdown::Delete)?;
    drop((listener, idle));
    fleet.finished().await?;
    Ok(sum)
}
