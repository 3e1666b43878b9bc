//! The driver, which assigns the tasks itself. It saves a result before it removes the task from the queue.

use crate::{PORT, Result, has_bug, queue::Queue, results};
use evenkeel::{
    Event, ExecutorId, Fleet, Handle, KubeCluster, KubeOptions, Notice, PodTemplate, Shutdown,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv6Addr,
    sync::Arc,
    time::Duration,
};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::{TcpListener, TcpStream},
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until, timeout},
};

const TASKS: u64 = 9;
/// The tasks start in stages, between which the workers are idle.
const STAGE_TASKS: usize = 3;
const STAGE_PAUSE: Duration = Duration::from_secs(4);
const TASK_TIMEOUT: Duration = Duration::from_secs(10);

type Worker = BufReader<TcpStream>;

pub async fn run(worker_command: Vec<String>) -> Result {
    let mut queue = Queue::default();
    let open = queue.open(1..=TASKS).await;
    let (finished, mut outcomes) = mpsc::unbounded_channel();
    let save = async {
        while let Some((task, value)) = outcomes.recv().await {
            results::save(task, value)?;
            queue.remove(task).await;
        }
        results::summary()
    };
    let ((), summary) = tokio::try_join!(schedule(worker_command, open, finished), save)?;
    println!("{summary}");
    Ok(())
}

async fn schedule(
    worker_command: Vec<String>,
    mut later: Vec<u64>,
    finished: mpsc::UnboundedSender<(u64, u64)>,
) -> Result {
    let listener = TcpListener::bind((Ipv6Addr::UNSPECIFIED, PORT)).await?;
    let cluster = KubeCluster::connect(&KubeOptions::default(), "queue").await?;
    let mut fleet = Fleet::builder("queue")
        .group(
            "workers",
            3,
            PodTemplate::from_command("worker:1", worker_command)?,
        )
        .start(Arc::new(cluster))?;
    let mut pool = Pool::new(fleet.handle.clone());
    let (mut greetings, mut running) = (JoinSet::new(), JoinSet::new());
    let (mut waiting, mut next_stage) = (Vec::new(), Instant::now());
    while !later.is_empty() || !waiting.is_empty() || !running.is_empty() {
        tokio::select! {
            biased;
            event = fleet.events.recv() => pool.on_event(&event.ok_or("the fleet has ended")?)?,
            connection = listener.accept() => drop(greetings.spawn(greet(connection?.0))),
            Some(greeting) = greetings.join_next() => {
                if let Ok((id, worker)) = greeting? {
                    pool.add(id, worker)?;
                }
            }
            Some(attempt) = running.join_next() => match attempt? {
                (id, task, Ok(Ok((worker, value)))) => {
                    finished.send((task, value))?;
                    next_stage = Instant::now() + STAGE_PAUSE;
                    pool.release(id, Some(worker))?;
                }
                (id, task, _) => {
                    eprintln!("repeating task {task}");
                    waiting.push(task);
                    pool.release(id, None)?;
                }
            },
            () = sleep_until(next_stage), if waiting.is_empty() && running.is_empty() => {
                waiting = later.split_off(later.len().saturating_sub(STAGE_TASKS));
            }
        }
        while let Some(&task) = waiting.last()
            && let Some((id, worker)) = pool.take()?
        {
            waiting.pop();
            running
                .spawn(async move { (id, task, timeout(TASK_TIMEOUT, call(worker, task)).await) });
        }
    }
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

/// The workers that can get a task, and the reports about them.
struct Pool {
    handle: Handle,
    connected: BTreeMap<ExecutorId, Worker>,
    busy: BTreeSet<ExecutorId>,
    draining: BTreeSet<ExecutorId>,
}

impl Pool {
    fn new(handle: Handle) -> Self {
        let (connected, busy, draining) = Default::default();
        Self {
            handle,
            connected,
            busy,
            draining,
        }
    }

    fn on_event(&mut self, event: &Event) -> Result {
        if let Event::Notice(Notice::Drain { executor, .. } | Notice::Refuse { executor }) = event {
            if !self.busy.contains(executor) {
                self.handle.drained(*executor)?;
            } else if has_bug("ignores-drain") {
                return Ok(());
            }
            self.draining.insert(*executor);
        }
        Ok(())
    }

    fn add(&mut self, id: ExecutorId, worker: Worker) -> Result {
        self.connected.insert(id, worker);
        Ok(self.handle.registered(id)?)
    }

    fn take(&mut self) -> Result<Option<(ExecutorId, Worker)>> {
        let mut ids = self.connected.keys();
        let Some(&id) = ids.find(|id| !self.busy.contains(id) && !self.draining.contains(id))
        else {
            return Ok(None);
        };
        self.busy.insert(id);
        self.handle.busy(id)?;
        Ok(self.connected.remove_entry(&id))
    }

    /// Ends a worker's task. Without its connection, the task has failed.
    fn release(&mut self, id: ExecutorId, worker: Option<Worker>) -> Result {
        self.busy.remove(&id);
        match worker {
            Some(worker) => drop(self.connected.entry(id).or_insert(worker)),
            None if self.connected.contains_key(&id) => {}
            None => self.handle.failed(id, "the task has failed")?,
        }
        match self.draining.contains(&id) {
            true => Ok(self.handle.drained(id)?),
            false => Ok(self.handle.idle(id, 0)?),
        }
    }
}

/// Returns `None` at the end of the stream.
async fn read_line(worker: &mut Worker) -> Result<Option<String>> {
    let mut line = String::new();
    worker.read_line(&mut line).await?;
    Ok(line.strip_suffix('\n').map(str::to_owned))
}

async fn greet(stream: TcpStream) -> Result<(ExecutorId, Worker)> {
    let mut worker = BufReader::new(stream);
    let id = read_line(&mut worker).await?.ok_or("no id")?;
    Ok((id.parse()?, worker))
}

async fn call(mut worker: Worker, task: u64) -> Result<(Worker, u64)> {
    worker.write_all(format!("{task}\n").as_bytes()).await?;
    let mut sum = 0;
    loop {
        match read_line(&mut worker).await?.as_deref() {
            Some("end") => return Ok((worker, sum)),
            Some(number) => sum += number.parse::<u64>()?,
            None if has_bug("accepts-truncation") => return Ok((worker, sum)),
            None => return Err("the stream is truncated".into()),
        }
    }
}
