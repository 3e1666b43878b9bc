//! Sums the squares of 1 to 30 on a fleet of executors.

use evenkeel::{Cluster, Event, ExecutorId, Fleet, PodTemplate, Shutdown, Workers};
use futures::{StreamExt, future::try_join_all};
use std::{error::Error, io, sync::Arc, time::Duration};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

#[cfg(test)]
use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};
#[cfg(not(test))]
use tokio::net::{TcpListener, TcpStream};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const LIMIT: Duration = Duration::from_secs(60);

/// Returns the sum. Executors reach the driver at `host`.
pub async fn driver(cluster: Arc<dyn Cluster>, pod: PodTemplate, host: &str) -> Result<u64> {
    // 1. Start a fleet of three executors.
    let listener = TcpListener::bind((if cfg!(test) { "0.0.0.0" } else { host }, 0)).await?;
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", 3, pod)
        .url(format!("{host}:{}", listener.local_addr()?.port()))
        .start(cluster)?;
    let workers = Workers::new(&mut fleet);
    let (handle, events, ended) = fleet.split();
    tokio::spawn(events.for_each(log));

    // 2. Add the connection of each executor.
    tokio::spawn(accept(listener, workers.clone()));

    // 3. Run the tasks. They need a timeout, because an executor that hangs never answers.
    let run = |n| workers.run(async move |stream| timeout(LIMIT, square(stream, n)).await?);
    let squares = try_join_all((1..=30).map(run)).await;

    // 4. Delete the executors, and wait until they are gone.
    handle.shutdown(Shutdown::Delete)?;
    ended.await?;
    Ok(squares?.into_iter().sum())
}

async fn accept(listener: TcpListener, workers: Workers<TcpStream>) {
    while let Ok((mut stream, _)) = listener.accept().await {
        let workers = workers.clone();
        tokio::spawn(async move {
            if let Some(id) = read_id(&mut stream).await {
                workers.add(id, stream);
            }
        });
    }
}

async fn log(event: Event) {
    if !cfg!(test) {
        println!("{event}");
    }
}

async fn read_id(executor: &mut TcpStream) -> Option<ExecutorId> {
    let mut id = [0; 32];
    executor.read_exact(&mut id).await.ok()?;
    str::from_utf8(&id).ok()?.trim().parse().ok()
}

async fn square(executor: &mut TcpStream, number: u64) -> io::Result<u64> {
    executor.write_u64(number).await?;
    let mut square = [0; 8];
    let _ = executor.read(&mut square).await?;
    Ok(u64::from_be_bytes(square))
}

/// Squares numbers until the driver closes the connection, or goes silent.
pub async fn executor(id: &str, driver: &str) -> io::Result<()> {
    let mut driver = TcpStream::connect(driver).await?;
    // Send the id, padded to 32 bytes.
    driver.write_all(format!("{id:32}").as_bytes()).await?;
    while let Ok(Ok(number)) = timeout(LIMIT, driver.read_u64()).await {
        sleep(Duration::from_millis(500)).await;
        driver.write_u64(number * number).await?;
    }
    Ok(())
}
