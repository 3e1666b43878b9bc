//! An engine that sums numbers in a map stage and a reduce stage, over turmoil's TCP.
//!
//! Workers send heartbeats to the driver, which calls them to run tasks. A map task keeps its output
//! on its worker, from which the reduce tasks fetch it. Each map attempt partitions its rows
//! differently, so a repeated map task invalidates all reduce results. A new driver starts over.

use evenkeel::{
    Cluster, Config, Event, ExecutorId, FailurePolicy, Fleet, Handle, Notice, PodTemplate, Shutdown,
};
use evenkeel_testing::{
    Pod, Simulation, shared,
    turmoil::net::{TcpListener, TcpStream},
};
use futures::future::join_all;
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
    io,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::atomic::{AtomicU64, Ordering},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    sync::mpsc::{UnboundedSender, unbounded_channel},
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval, sleep, timeout},
};

const WORKERS: u64 = 4;
const MAPS: u64 = 12;
const REDUCES: u64 = 8;
const ROWS_PER_MAP: u64 = 21;
const DRIVER_PORT: u16 = 7000;
const WORKER_PORT: u16 = 7001;
const IO_TIMEOUT: Duration = Duration::from_secs(5);
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(12);
const TASK_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a task avoids a worker on which it has failed.
const EXCLUSION: Duration = Duration::from_secs(10);

// A message is a list of integers, of which the first is one of these tags.
const HEARTBEAT: u64 = 0;
const MAP: u64 = 1;
const REDUCE: u64 = 2;
const FETCH: u64 = 3;
const OK: u64 = 4;
const FETCH_FAILED: u64 = 5;
const ERROR: u64 = 6;

/// A defect of the kind that a public report describes for another engine.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bug {
    /// apache/datafusion-ballista#2027: A fetch failure reaches the driver as a generic error, which
    /// fails the job instead of repeating the map task.
    FetchFailureFailsJob,
    /// SPARK-20230: A fetch failure does not invalidate the cached locations of the map outputs.
    KeepsCachedLocations,
    /// SPARK-25896: A repeated map task adds to an accumulator a second time.
    CountsRepeatedMap,
    /// SPARK-38160: Finished reduce tasks are kept although a repeated map task has partitioned its
    /// rows differently.
    KeepsOutdatedResults,
    /// SPARK-10796: The outputs of a lost worker are not recomputed once their stage has finished.
    DoesNotReopenMapStage,
    /// mesos/spark#311: The driver crashes on a fetch failure for an output that it has already
    /// unregistered.
    UnregistersOutputTwice,
    /// apache/uniffle#198: A reader swallows a network error, and continues without the block.
    SwallowsFetchError,
    /// dask/distributed#5903: One failed handshake ends the loop that accepts all connections.
    HandshakeStopsListener,
    /// SPARK-15865: A task that has failed on every worker is excluded from all of them for good.
    ExclusionNeverExpires,
    /// SPARK-8119: Removing a failed worker also lowers the target, so the worker is not replaced.
    FailureLowersTarget,
}

pub const BUGS: &[Bug] = &[
    Bug::FetchFailureFailsJob,
    Bug::KeepsCachedLocations,
    Bug::CountsRepeatedMap,
    Bug::KeepsOutdatedResults,
    Bug::DoesNotReopenMapStage,
    Bug::UnregistersOutputTwice,
    Bug::SwallowsFetchError,
    Bug::HandshakeStopsListener,
    Bug::ExclusionNeverExpires,
    Bug::FailureLowersTarget,
];

pub fn simulation(bug: Option<Bug>) -> Simulation {
    Simulation::new()
        // turmoil panics if a listener's backlog overflows, as it could after a long partition.
        .turmoil(|network| _ = network.tcp_capacity(4096))
        .driver(move |cluster| driver(cluster, bug))
        .worker(move |pod| worker(pod, bug))
}

async fn write(stream: &mut TcpStream, message: &[u64]) -> io::Result<()> {
    let mut bytes = (message.len() as u64).to_be_bytes().to_vec();
    bytes.extend(message.iter().flat_map(|word| word.to_be_bytes()));
    stream.write_all(&bytes).await
}

async fn read(stream: &mut TcpStream) -> io::Result<Vec<u64>> {
    let mut message = Vec::new();
    for _ in 0..stream.read_u64().await? {
        message.push(stream.read_u64().await?);
    }
    Ok(message)
}

/// Sends a request to a worker on a new connection, and returns the response.
async fn call(ip: Ipv4Addr, request: Vec<u64>, limit: Duration) -> io::Result<Vec<u64>> {
    let exchange = async {
        let mut stream = TcpStream::connect(SocketAddr::from((ip, WORKER_PORT))).await?;
        write(&mut stream, &request).await?;
        read(&mut stream).await
    };
    timeout(limit, exchange).await?
}

/// A worker's map outputs, by attempt and reduce task.
type Blocks = Arc<Mutex<BTreeMap<(u64, u64), Vec<u64>>>>;

async fn worker(pod: Pod, bug: Option<Bug>) -> io::Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", WORKER_PORT)).await?;
    let url = pod.env("EVENKEEL_URL").expect("the driver sets its URL");
    let heartbeat = [
        HEARTBEAT,
        pod.id().incarnation.into(),
        pod.id().sequence.into(),
    ];
    let send_heartbeats = async {
        while !pod.is_terminating() {
            let send = async { write(&mut TcpStream::connect(url).await?, &heartbeat).await };
            let _ = timeout(IO_TIMEOUT, send).await;
            sleep(Duration::from_secs(2)).await;
        }
    };
    let blocks = Blocks::default();
    let accept = async {
        loop {
            tokio::spawn(serve(listener.accept().await?.0, blocks.clone(), bug));
        }
    };
    tokio::select! {
        biased;
        () = send_heartbeats => Ok(()),
        error = accept => error,
    }
}

async fn serve(mut stream: TcpStream, blocks: Blocks, bug: Option<Bug>) -> io::Result<()> {
    let response = match timeout(IO_TIMEOUT, read(&mut stream)).await??[..] {
        [MAP, map, attempt] => {
            sleep(Duration::from_secs(4 + map % 4)).await;
            for row in map * ROWS_PER_MAP..(map + 1) * ROWS_PER_MAP {
                let key = (attempt, (row + attempt) % REDUCES);
                blocks.lock().unwrap().entry(key).or_default().push(row);
            }
            vec![OK, ROWS_PER_MAP]
        }
        [REDUCE, reduce, ref locations @ ..] => run_reduce(reduce, locations, bug).await,
        [FETCH, attempt, reduce] => match blocks.lock().unwrap().get(&(attempt, reduce)) {
            Some(rows) => [&[OK], &rows[..]].concat(),
            None => vec![ERROR],
        },
        _ => vec![ERROR],
    };
    write(&mut stream, &response).await
}

/// Counts and sums a partition. `locations` holds the attempt and the address of each map output.
async fn run_reduce(reduce: u64, locations: &[u64], bug: Option<Bug>) -> Vec<u64> {
    let fetches = locations.chunks(2).map(|location| {
        let ip = Ipv4Addr::from_bits(location[1] as u32);
        call(ip, vec![FETCH, location[0], reduce], IO_TIMEOUT)
    });
    let mut rows = Vec::new();
    for (map, response) in join_all(fetches).await.into_iter().enumerate() {
        match response.as_deref() {
            Ok([OK, block @ ..]) => rows.extend_from_slice(block),
            Err(_) if bug == Some(Bug::SwallowsFetchError) => {}
            _ if bug == Some(Bug::FetchFailureFailsJob) => return vec![ERROR],
            _ => return vec![FETCH_FAILED, map as u64, locations[2 * map]],
        }
    }
    sleep(Duration::from_secs(5 + reduce % 4)).await;
    vec![OK, rows.len() as u64, rows.iter().sum()]
}

/// Accepts the workers' connections, each of which carries one heartbeat.
async fn listen(
    listener: TcpListener,
    heartbeats: UnboundedSender<(ExecutorId, Ipv4Addr)>,
    bug: Option<Bug>,
) -> io::Result<()> {
    loop {
        let Ok((mut stream, peer)) = listener.accept().await else {
            sleep(Duration::from_secs(1)).await;
            continue;
        };
        let heartbeats = heartbeats.clone();
        let handshake = async move {
            let message = timeout(IO_TIMEOUT, read(&mut stream)).await??;
            if let (&[HEARTBEAT, incarnation, sequence], IpAddr::V4(ip)) = (&message[..], peer.ip())
            {
                let _ = heartbeats.send((ExecutorId::new(incarnation as u32, sequence as u32), ip));
            }
            io::Result::Ok(())
        };
        match bug {
            Some(Bug::HandshakeStopsListener) => handshake.await?,
            _ => drop(tokio::spawn(handshake)),
        }
    }
}

type Outcome = Result<(), Box<dyn Error>>;

async fn driver(cluster: Arc<dyn Cluster>, bug: Option<Bug>) -> Outcome {
    let listener = TcpListener::bind(("0.0.0.0", DRIVER_PORT)).await?;
    let (sender, mut heartbeats) = unbounded_channel();
    tokio::spawn(listen(listener, sender, bug));
    let mut config = Config::default();
    config.failing.on_max_failures = FailurePolicy::BackOff;
    let mut fleet = Fleet::builder(cluster.fleet())
        .config(config)
        .group("workers", WORKERS, PodTemplate::from_image("worker:1")?)
        .url("driver:7000")
        .start(cluster)?;

    let handle = &fleet.handle;
    let mut job = Job {
        bug,
        ..Job::default()
    };
    job.pending.extend((0..MAPS).map(Task::Map));
    job.pending.extend((0..REDUCES).map(Task::Reduce));
    let mut timer = interval(Duration::from_secs(1));
    timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while (job.results.len() as u64) < REDUCES {
        tokio::select! {
            biased;
            event = fleet.events.recv() => job.on_event(event.ok_or("the fleet has ended")?),
            Some((id, ip)) = heartbeats.recv() => job.on_heartbeat(handle, id, ip)?,
            Some(call) = job.calls.join_next() => job.on_response(handle, call?)?,
            _ = timer.tick() => job.expire(handle)?,
        }
        job.schedule(handle)?;
    }

    let rows = MAPS * ROWS_PER_MAP;
    let total = (job.results.values()).fold((0, 0), |a, b| (a.0 + b.0, a.1 + b.1));
    assert_eq!(total, (rows, (0..rows).sum()), "wrong count or sum");
    assert_eq!(job.rows_read, rows, "every input row must be counted once");
    handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

/// A database sequence, which keeps attempt ids unique across drivers.
#[derive(Default)]
struct AttemptIds(AtomicU64);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Task {
    Map(u64),
    Reduce(u64),
}

#[derive(Clone, Copy, PartialEq)]
struct Attempt {
    id: u64,
    task: Task,
    worker: ExecutorId,
    ip: Ipv4Addr,
    /// The job's epoch when the attempt started.
    epoch: u64,
}

struct Worker {
    ip: Ipv4Addr,
    last_seen: Instant,
    attempt: Option<Attempt>,
}

#[derive(Default)]
struct Job {
    bug: Option<Bug>,
    workers: BTreeMap<ExecutorId, Worker>,
    /// The workers that must get no more tasks.
    retired: BTreeSet<ExecutorId>,
    /// The workers whose drain has not been confirmed yet.
    draining: BTreeSet<ExecutorId>,
    failures: u64,
    pending: BTreeSet<Task>,
    excluded: BTreeMap<(Task, ExecutorId), Instant>,
    calls: JoinSet<(Attempt, io::Result<Vec<u64>>)>,
    /// The attempt that holds each map task's output.
    outputs: BTreeMap<u64, Attempt>,
    /// Caches the encoded form of `outputs`.
    locations: Option<Vec<u64>>,
    /// Increases with each new map output.
    epoch: u64,
    has_started_reduce: bool,
    /// The map tasks that are included in `rows_read`.
    counted: BTreeSet<u64>,
    rows_read: u64,
    /// The count and the sum of each finished reduce task.
    results: BTreeMap<u64, (u64, u64)>,
}

impl Job {
    fn on_event(&mut self, event: Event) {
        match event {
            Event::Notice(Notice::Drain { executor, .. } | Notice::Refuse { executor }) => {
                self.retired.insert(executor);
                self.draining.insert(executor);
            }
            Event::Notice(Notice::Lost { executor, .. }) => {
                self.retired.insert(executor);
                self.remove(executor);
            }
            _ => {}
        }
    }

    fn on_heartbeat(&mut self, handle: &Handle, id: ExecutorId, ip: Ipv4Addr) -> Outcome {
        let (last_seen, attempt) = (Instant::now(), None);
        if let Some(worker) = self.workers.get_mut(&id) {
            worker.last_seen = last_seen;
            return Ok(());
        }
        self.workers.insert(
            id,
            Worker {
                ip,
                last_seen,
                attempt,
            },
        );
        handle.registered(id)?;
        Ok(handle.idle(id, 0)?)
    }

    fn on_response(
        &mut self,
        handle: &Handle,
        (attempt, response): (Attempt, io::Result<Vec<u64>>),
    ) -> Outcome {
        let (id, task) = (attempt.worker, attempt.task);
        let worker = self.workers.get_mut(&id);
        let Some(worker) = worker.filter(|worker| worker.attempt == Some(attempt)) else {
            return Ok(());
        };
        worker.attempt = None;
        handle.idle(id, 0)?;
        match (task, response.as_deref()) {
            (Task::Map(map), Ok(&[OK, rows])) => {
                if self.counted.insert(map) || self.bug == Some(Bug::CountsRepeatedMap) {
                    self.rows_read += rows;
                }
                let previous = self.outputs.insert(map, attempt);
                assert!(previous.is_none(), "a map task must have one output");
                self.epoch += 1;
                if self.bug != Some(Bug::KeepsOutdatedResults) {
                    let outdated = std::mem::take(&mut self.results).into_keys();
                    self.pending.extend(outdated.map(Task::Reduce));
                }
            }
            (Task::Reduce(reduce), Ok(&[OK, count, sum])) if attempt.epoch == self.epoch => {
                self.results.insert(reduce, (count, sum));
            }
            (Task::Reduce(_), Ok([OK, ..])) => _ = self.pending.insert(task),
            (_, Ok(&[FETCH_FAILED, map, source])) => {
                self.retry(attempt);
                self.on_fetch_failure(map, source);
            }
            (_, Ok(response)) => return Err(format!("a task failed: {response:?}").into()),
            (_, Err(error)) => {
                self.retry(attempt);
                // A worker that hangs may still send heartbeats, so it gets no time to reconnect.
                let is_stuck = error.kind() == io::ErrorKind::TimedOut;
                self.fail(
                    handle,
                    id,
                    if is_stuck { Duration::ZERO } else { IO_TIMEOUT },
                )?;
            }
        }
        Ok(())
    }

    fn retry(&mut self, Attempt { task, worker, .. }: Attempt) {
        self.pending.insert(task);
        self.excluded.insert((task, worker), Instant::now());
    }

    /// Unregisters a map output, unless a newer attempt than `source` has replaced it.
    fn on_fetch_failure(&mut self, map: u64, source: u64) {
        let current = match self.bug {
            Some(Bug::UnregistersOutputTwice) => Some(self.outputs[&map].id),
            _ => self.outputs.get(&map).map(|output| output.id),
        };
        if current == Some(source) {
            self.outputs.remove(&map);
            self.pending.insert(Task::Map(map));
            if self.bug != Some(Bug::KeepsCachedLocations) {
                self.locations = None;
            }
        }
    }

    fn expire(&mut self, handle: &Handle) -> Outcome {
        if self.bug != Some(Bug::ExclusionNeverExpires) {
            self.excluded.retain(|_, since| since.elapsed() < EXCLUSION);
        }
        for id in Vec::from_iter(self.workers.keys().copied()) {
            if self.workers[&id].last_seen.elapsed() > HEARTBEAT_TIMEOUT {
                self.fail(handle, id, IO_TIMEOUT)?;
            }
        }
        Ok(())
    }

    /// Removes an unreachable worker, which is replaced unless it reconnects within `grace`.
    fn fail(&mut self, handle: &Handle, id: ExecutorId, grace: Duration) -> Outcome {
        self.remove(id);
        self.failures += 1;
        if self.bug == Some(Bug::FailureLowersTarget) {
            handle.scale_and_kill("workers", WORKERS.saturating_sub(self.failures), [id])?;
        }
        Ok(handle.failed_within(id, "the worker is unreachable", grace)?)
    }

    /// Forgets a worker, and requeues its task and the map tasks whose outputs it held.
    fn remove(&mut self, id: ExecutorId) {
        let attempt = self.workers.remove(&id).and_then(|worker| worker.attempt);
        self.pending.extend(attempt.map(|attempt| attempt.task));
        self.outputs.retain(|_, output| {
            if output.worker == id {
                self.locations = None;
                if !(self.has_started_reduce && self.bug == Some(Bug::DoesNotReopenMapStage)) {
                    self.pending.insert(output.task);
                }
            }
            output.worker != id
        });
    }

    /// Confirms the drains of idle workers, and starts tasks on the other idle workers.
    fn schedule(&mut self, handle: &Handle) -> Outcome {
        for id in self.draining.clone() {
            if (self.workers.get(&id)).is_none_or(|worker| worker.attempt.is_none()) {
                self.draining.remove(&id);
                handle.drained(id)?;
            }
        }
        let can_reduce = self.outputs.len() as u64 == MAPS;
        for (&id, worker) in &mut self.workers {
            let next = self.pending.iter().copied().find(|&task| {
                (can_reduce || matches!(task, Task::Map(_)))
                    && !self.excluded.contains_key(&(task, id))
            });
            let is_available = worker.attempt.is_none() && !self.retired.contains(&id);
            let Some(task) = next.filter(|_| is_available) else {
                continue;
            };
            let attempt = Attempt {
                id: shared::<AttemptIds>().0.fetch_add(1, Ordering::Relaxed),
                task,
                worker: id,
                ip: worker.ip,
                epoch: self.epoch,
            };
            let request = match task {
                Task::Map(map) => vec![MAP, map, attempt.id],
                Task::Reduce(reduce) => {
                    self.has_started_reduce = true;
                    let encode = |output: &Attempt| [output.id, output.ip.to_bits().into()];
                    let encode_all = || self.outputs.values().flat_map(encode).collect();
                    let locations = self.locations.get_or_insert_with(encode_all);
                    [&[REDUCE, reduce], &locations[..]].concat()
                }
            };
            self.pending.remove(&task);
            worker.attempt = Some(attempt);
            handle.busy(id)?;
            let response = call(attempt.ip, request, TASK_TIMEOUT);
            self.calls.spawn(async move { (attempt, response.await) });
        }
        Ok(())
    }
}
