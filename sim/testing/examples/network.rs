//! Tests an engine whose workers connect over TCP. turmoil simulates the network.
//!
//! ```sh
//! cargo run -p evenkeel-testing --features turmoil --example network [SEEDS]
//! ```

use evenkeel::{Cluster, Event, ExecutorId, Fleet, Notice, PodTemplate, Shutdown};
use evenkeel_testing::{Fault, Pod, Simulation};
use std::{collections::BTreeSet, env, error::Error, io, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    task::JoinSet,
    time::{sleep, timeout},
};
// A real program imports these from `tokio::net`, and from turmoil only under `#[cfg(test)]`.
use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};

const TASK_TIMEOUT: Duration = Duration::from_secs(10);

fn main() -> Result<(), Box<dyn Error>> {
    let seeds = env::args().nth(1).map_or(Ok(20), |text| text.parse())?;

    let summary = Simulation::new()
        .turmoil(|network| {
            network.max_message_latency(Duration::from_millis(200));
        })
        .driver(driver)
        .worker(worker)
        .check(0..seeds);

    let crashes = summary.injected(Fault::DriverCrash);
    println!("{seeds} seeds passed, with {crashes} crashes of the driver");
    Ok(())
}

/// Doubles numbers. It connects again if the driver restarts.
async fn worker(pod: Pod) {
    let url = pod.env("EVENKEEL_URL").expect("the driver sets its URL");
    let serve = async || -> io::Result<()> {
        let mut driver = TcpStream::connect(url).await?;
        driver.write_u32(pod.id().incarnation).await?;
        driver.write_u32(pod.id().sequence).await?;
        loop {
            let number = driver.read_u64().await?;
            sleep(Duration::from_secs(2)).await;
            if number == 7 && pod.id().sequence == 1 {
                // Stall this worker's link, so that the driver has to time out.
                turmoil::hold("driver", driver.local_addr()?.ip());
            }
            driver.write_u64(2 * number).await?;
        }
    };
    while !pod.is_terminating() {
        let _ = serve().await;
        sleep(Duration::from_secs(1)).await;
    }
}

async fn driver(cluster: Arc<dyn Cluster>) -> Result<(), Box<dyn Error>> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", 3, PodTemplate::from_image("worker:1")?)
        .url("driver:7000")
        .start(cluster)?;

    let (mut queue, mut sum) = (Vec::from_iter(1..=30), 0);
    let (mut greetings, mut running) = (JoinSet::new(), JoinSet::new());
    let (mut idle, mut draining) = (Vec::new(), BTreeSet::new());
    while !queue.is_empty() || !running.is_empty() {
        tokio::select! {
            biased;
            event = fleet.events.recv() => {
                let event = event.ok_or("the fleet has ended")?;
                // A task may run twice, so a worker can go at once.
                if let Event::Notice(Notice::Drain { executor, .. }) = event {
                    draining.insert(executor);
                    fleet.handle.drained(executor)?;
                }
            }
            connection = listener.accept() => drop(greetings.spawn(greet(connection?.0))),
            Some(greeting) = greetings.join_next() => {
                if let Ok((id, stream)) = greeting? {
                    fleet.handle.registered(id)?;
                    idle.push((id, stream));
                }
            }
            Some(finished) = running.join_next() => match finished? {
                (id, stream, _, Ok(Ok(result))) => {
                    sum += result;
                    idle.push((id, stream));
                }
                (id, _, number, _) => {
                    queue.push(number);
                    fleet.handle.failed(id, "the task failed or timed out")?;
                }
            },
        }
        idle.retain(|(id, _)| !draining.contains(id));
        while !idle.is_empty()
            && let Some(number) = queue.pop()
        {
            let (id, mut stream) = idle.remove(0);
            running.spawn(async move {
                let result = timeout(TASK_TIMEOUT, run_task(&mut stream, number)).await;
                (id, stream, number, result)
            });
        }
    }

    assert_eq!(sum, 930);
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

async fn greet(mut worker: TcpStream) -> io::Result<(ExecutorId, TcpStream)> {
    let id = ExecutorId::new(worker.read_u32().await?, worker.read_u32().await?);
    Ok((id, worker))
}

async fn run_task(worker: &mut TcpStream, number: u64) -> io::Result<u64> {
    worker.write_u64(number).await?;
    worker.read_u64().await
}
