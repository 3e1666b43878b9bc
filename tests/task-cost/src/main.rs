//! Measures the time that `Workers::run` adds to a task, and fails if it exceeds 20 µs:
//! `cargo run --release -p evenkeel-task-cost`.
//!
//! Everything runs on one thread in virtual time, so the real time includes the controller's work.

use evenkeel::{
    ExecutorId, FakeCluster, Fleet, Held, PodTemplate, Shutdown, Workers,
    fake::{FaultProfile, World, WorldConfig},
};
use futures_util::{StreamExt, future::try_join_all, stream};
use std::{
    convert::Infallible,
    error::Error,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const LIMIT_MICROS: f64 = 20.0;
const TASKS: usize = 100_000;
const ROUNDS: usize = 5;

#[derive(Clone, Copy)]
enum Pattern {
    /// Each task starts when the previous one has finished.
    Sequential,
    /// Every executor has a task, and as many tasks wait.
    Saturated,
    /// Every executor gets one task, and is then reported as idle. This causes the most reports.
    Bursts,
}

/// How a task uses data on the executors.
#[derive(Clone, Copy, Debug)]
enum Placement {
    Anywhere,
    /// It leaves data, which is dropped at once.
    Holding,
    Preferring,
    Requiring,
}

struct Engine {
    workers: Workers<()>,
    placement: Placement,
    /// Data on each executor, if the placement needs it.
    data: Vec<Held<()>>,
}

/// Runs a task that is pending once, through `engine` or directly.
async fn task(engine: Option<&Engine>, number: usize) {
    let work = async |(): &mut ()| {
        let mut is_ready = false;
        std::future::poll_fn(|cx| match std::mem::replace(&mut is_ready, true) {
            true => std::task::Poll::Ready(Ok::<(), Infallible>(())),
            false => {
                cx.waker().wake_by_ref();
                std::task::Poll::Pending
            }
        })
        .await
    };
    let Some(engine) = engine else {
        return work(&mut ()).await.expect("the task succeeds");
    };
    let (workers, data) = (&engine.workers, || &engine.data[number % engine.data.len()]);
    let result = match engine.placement {
        Placement::Anywhere => workers.run(work).await,
        Placement::Holding => workers.run_and_hold(work).await.map(drop),
        Placement::Preferring => workers.near(data()).run(work).await,
        Placement::Requiring => workers.on(data()).run(work).await,
    };
    result.expect("the task succeeds");
}

/// Returns the real time per task, in microseconds.
async fn measure(pattern: Pattern, executors: usize, engine: Option<&Engine>) -> f64 {
    let (batch, concurrency) = match pattern {
        Pattern::Sequential => (TASKS, 1),
        Pattern::Saturated => (TASKS, 2 * executors),
        Pattern::Bursts => (executors, executors),
    };
    let start = Instant::now();
    for _ in 0..TASKS / batch {
        let tasks = stream::iter(0..batch);
        tasks
            .for_each_concurrent(concurrency, |number| task(engine, number))
            .await;
        sleep(Duration::from_millis(300)).await;
    }
    start.elapsed().as_secs_f64() * 1e6 / TASKS as f64
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<(), Box<dyn Error>> {
    use Placement::{Anywhere, Holding, Preferring, Requiring};
    println!(
        "executors  placement   sequential  saturated  bursts  (µs per task, median of {ROUNDS})"
    );
    let mut slowest: f64 = 0.0;
    for executors in [10_u32, 10_000] {
        let profile = FaultProfile {
            nodes: 200,
            ..FaultProfile::default()
        };
        let world = World::new(WorldConfig::default().with_fault_profile(profile));
        let mut fleet = Fleet::builder("bench")
            .group("a", executors.into(), PodTemplate::from_image("worker:1")?)
            .start(Arc::new(FakeCluster::new(world, "bench")))?;
        let workers = Workers::new(&mut fleet);
        sleep(Duration::from_secs(60)).await;
        (1..=executors).for_each(|sequence| workers.add(ExecutorId::new(1, sequence), ()));
        fleet.handle.wait_until_ready().await?;
        sleep(Duration::from_secs(1)).await;
        for placement in [Anywhere, Holding, Preferring, Requiring] {
            let is_placed = matches!(placement, Preferring | Requiring);
            let holds = (0..if is_placed { executors } else { 0 }).map(|_| {
                workers.run_and_hold(async |()| {
                    sleep(Duration::from_secs(1)).await;
                    Ok::<(), Infallible>(())
                })
            });
            let engine = Engine {
                workers: workers.clone(),
                placement,
                data: try_join_all(holds).await?,
            };
            print!("{executors:9}  {:10}", format!("{placement:?}"));
            for pattern in [Pattern::Sequential, Pattern::Saturated, Pattern::Bursts] {
                let mut added = Vec::new();
                for _ in 0..ROUNDS {
                    let direct = measure(pattern, executors as usize, None).await;
                    added.push(measure(pattern, executors as usize, Some(&engine)).await - direct);
                }
                added.sort_by(f64::total_cmp);
                print!("{:10.2}", added[ROUNDS / 2]);
                slowest = slowest.max(added[ROUNDS / 2]);
            }
            println!();
        }
        fleet.handle.shutdown(Shutdown::Leave)?;
        fleet.finished().await?;
    }
    if slowest > LIMIT_MICROS {
        return Err(format!("a task costs more than {LIMIT_MICROS} µs").into());
    }
    Ok(())
}
