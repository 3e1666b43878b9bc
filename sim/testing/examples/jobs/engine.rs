//! A small engine that runs two batches of jobs on up to eight workers. It knows nothing about the
//! simulation, and the tests switch on its bugs.

use evenkeel::{Cluster, Event, ExecutorId, Fleet, Notice, PodTemplate, Shutdown};
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};

/// The first batch is ready at the start, and the second after `SECOND_BATCH_AT`.
const BATCHES: [u32; 2] = [200, 3];
const SECOND_BATCH_AT: Duration = Duration::from_secs(180);
/// A worker that hangs, or whose node has died, does not close its connection.
const JOB_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(dead_code, reason = "only the tests use them")]
pub enum Bug {
    DropsInterruptedJob,
    ConfirmsNoDrain,
    RegistersOnlyNewWorkers,
    SkipsShutdown,
}

/// A job's number, and the channel for its completion.
type Job = (u32, oneshot::Sender<()>);
type Connection = (ExecutorId, mpsc::UnboundedSender<Job>);

/// The state that outlives the driver.
#[derive(Default)]
pub struct Services {
    /// Stands for the driver's port.
    listener: Mutex<Option<mpsc::UnboundedSender<Connection>>>,
    /// Stands for a database.
    finished: Mutex<BTreeSet<u32>>,
}

/// Runs jobs, and connects again whenever the driver is gone.
pub async fn worker(id: ExecutorId, services: Arc<Services>) {
    loop {
        let (sender, mut jobs) = mpsc::unbounded_channel();
        let listener = services.listener.lock().unwrap().clone();
        drop(listener.map(|listener| listener.send((id, sender))));
        while let Some((number, done)) = jobs.recv().await {
            sleep(Duration::from_secs(1 + u64::from(number % 7))).await;
            let _ = done.send(());
        }
        sleep(Duration::from_secs(1)).await;
    }
}

/// Runs all unfinished jobs, and shuts the fleet down.
pub async fn driver(
    cluster: Arc<dyn Cluster>,
    services: Arc<Services>,
    bug: Option<Bug>,
) -> Result<(), Box<dyn Error>> {
    let (listener, mut connections) = mpsc::unbounded_channel();
    *services.listener.lock().unwrap() = Some(listener);
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", 0, PodTemplate::from_image("worker:1")?)
        .scale_down_idle(Duration::from_secs(5))
        .start(cluster)?;
    let handle = fleet.handle.clone();
    let confirm_drain = |id| match bug {
        Some(Bug::ConfirmsNoDrain) => Ok(()),
        _ => handle.drained(id),
    };

    let is_open = |job: &u32| !services.finished.lock().unwrap().contains(job);
    let all_jobs = 0..BATCHES[0] + BATCHES[1];
    let (mut queue, mut later): (Vec<_>, Vec<_>) =
        (all_jobs.clone().filter(is_open)).partition(|job| *job < BATCHES[0]);
    let has_restarted = !services.finished.lock().unwrap().is_empty();
    let second_batch_at = Instant::now() + SECOND_BATCH_AT;
    let mut idle = BTreeMap::<ExecutorId, mpsc::UnboundedSender<Job>>::new();
    let (mut busy, mut draining) = (BTreeSet::new(), BTreeSet::new());
    let (mut running, mut target) = (JoinSet::new(), 0);
    while !(queue.is_empty() && later.is_empty() && running.is_empty()) {
        while !queue.is_empty()
            && let Some((id, worker)) = idle.pop_first()
        {
            let (job, (done, finished)) = (queue.remove(0), oneshot::channel());
            drop(worker.send((job, done)));
            let finished = timeout(JOB_TIMEOUT, finished);
            running.spawn(async move { (id, worker, job, matches!(finished.await, Ok(Ok(())))) });
            busy.insert(id);
            handle.busy(id)?;
        }
        let needed = ((queue.len() + running.len()) as u64).div_ceil(4).min(8);
        if std::mem::replace(&mut target, needed) != needed {
            handle.scale("workers", target)?;
        }
        // The worker that has no job now, if any.
        let free = tokio::select! {
            biased;
            event = fleet.events.recv() => match event.ok_or("the fleet has ended")? {
                Event::Notice(Notice::Drain { executor, .. } | Notice::Refuse { executor }) => {
                    draining.insert(executor);
                    idle.remove(&executor);
                    if !busy.contains(&executor) {
                        confirm_drain(executor)?;
                    }
                    None
                }
                _ => None,
            },
            Some((id, worker)) = connections.recv() => {
                let is_adopted = has_restarted && id.incarnation == 1;
                if !(is_adopted && bug == Some(Bug::RegistersOnlyNewWorkers)) {
                    handle.registered(id)?;
                }
                Some((id, worker))
            }
            Some(result) = running.join_next() => {
                let (id, worker, job, is_finished) = result?;
                busy.remove(&id);
                if is_finished {
                    services.finished.lock().unwrap().insert(job);
                } else {
                    handle.failed(id, "the job failed or timed out")?;
                    queue.extend(Some(job).filter(|_| bug != Some(Bug::DropsInterruptedJob)));
                }
                is_finished.then_some((id, worker))
            }
            () = sleep_until(second_batch_at), if !later.is_empty() => {
                queue.append(&mut later);
                None
            }
        };
        match free {
            Some((id, _)) if draining.contains(&id) => confirm_drain(id)?,
            Some((id, worker)) => {
                idle.insert(id, worker);
                handle.idle(id, 0)?;
            }
            None => {}
        }
    }

    if let Some(job) = all_jobs.clone().find(is_open) {
        return Err(format!("job {job} was never finished").into());
    }
    if bug == Some(Bug::SkipsShutdown) {
        // A drop would shut the fleet down.
        std::mem::forget(fleet);
        return Ok(());
    }
    handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}
