//! How `Workers` places tasks, keeps data and assigns blame, with executors that play on the fake cluster.

mod blame;
mod data;
mod reentrancy;
mod waits;

use crate::on_fake::{healthy_cluster, start};
use evenkeel::{
    Cause, Config, Event, ExecutorId, FakeCluster, Held, Notice, PodTemplate, Running, TaskError,
    Workers, api::labels, fake::Disruption,
};
use futures::{StreamExt, stream::FuturesUnordered};
use std::{error::Error, future::pending, sync::Arc, time::Duration};
use tokio::{
    sync::{Notify, mpsc, oneshot},
    task::JoinHandle,
    time::{sleep, timeout},
};

type BoxError = Box<dyn Error + Send + Sync>;
type Task<R> = JoinHandle<Result<R, TaskError>>;

/// A request, with its duration in seconds.
#[derive(Clone, Copy)]
enum Job {
    Work(u64),
    Crash(u64),
}

#[derive(Clone)]
struct Client {
    id: ExecutorId,
    requests: mpsc::UnboundedSender<(Job, oneshot::Sender<()>)>,
}

impl Client {
    async fn call(&self, job: Job) -> Result<ExecutorId, BoxError> {
        let (reply, response) = oneshot::channel();
        self.requests.send((job, reply)).map_err(|_| "closed")?;
        response.await?;
        Ok(self.id)
    }
}

/// An executor's behavior after its start.
#[derive(Clone, Copy)]
enum Program {
    /// Opens this many connections, and replaces each one that closes.
    Slots(u16),
    /// Offers one client with this many slots.
    Shared(u16),
    Exits,
    NeverConnects,
}

struct Engine {
    cluster: FakeCluster,
    fleet: Running,
    workers: Workers<Client>,
    /// Closes all connections.
    reset: Arc<Notify>,
    notices: Vec<Notice>,
}

impl Engine {
    /// Starts one group of executors, and waits until they have connected.
    async fn ready(executors: u64, program: Program) -> Self {
        let engine = Self::new(&[("a", executors)], move |_, _| program);
        wait(30).await;
        engine
    }

    /// Starts a fleet whose executors run the program for their group and image.
    fn new(
        targets: &[(&str, u64)],
        program: impl Fn(&str, &str) -> Program + Send + Sync + 'static,
    ) -> Self {
        Self::on(healthy_cluster(), Config::default(), targets, program)
    }

    fn on(
        cluster: FakeCluster,
        config: Config,
        targets: &[(&str, u64)],
        program: impl Fn(&str, &str) -> Program + Send + Sync + 'static,
    ) -> Self {
        let mut fleet = start(&cluster, config, targets);
        let (workers, reset) = (Workers::new(&mut fleet), Arc::new(Notify::new()));
        let parts = (cluster.clone(), workers.clone(), reset.clone());
        tokio::spawn(cluster.clone().play(move |id| {
            let (cluster, workers, reset) = parts.clone();
            let (group, image) = describe(&cluster, id);
            execute(program(&group, &image), id, workers, reset)
        }));
        Self {
            cluster,
            fleet,
            workers,
            reset,
            notices: Vec::new(),
        }
    }

    /// Returns all notices so far.
    fn notices(&mut self) -> Vec<Notice> {
        while let Some(event) = self.fleet.events.try_recv() {
            if let Event::Notice(notice) = event {
                self.notices.push(notice);
            }
        }
        self.notices.clone()
    }

    fn losses(&mut self) -> Vec<(ExecutorId, Cause)> {
        let losses = self.notices().into_iter().filter_map(|it| match it {
            Notice::Lost {
                executor, cause, ..
            } => Some((executor, cause)),
            _ => None,
        });
        losses.collect()
    }

    fn pods(&self) -> usize {
        self.cluster.world(|world| world.pods().count())
    }

    fn evict(&self, id: ExecutorId) {
        let evicted = (self.cluster).world(|it| it.disrupt(&pod(id), Disruption::Eviction));
        evicted.expect("the pod exists");
    }

    fn delete(&self, id: ExecutorId) {
        let deleted = self.cluster.world(|it| it.delete_by_force(&pod(id)));
        deleted.expect("the pod exists");
    }
}

/// Runs an executor's program, and returns its exit code.
async fn execute(
    program: Program,
    id: ExecutorId,
    workers: Workers<Client>,
    reset: Arc<Notify>,
) -> i32 {
    let slots = match program {
        Program::Slots(slots) => slots,
        Program::Shared(slots) => {
            let (requests, receiver) = mpsc::unbounded_channel();
            workers.add_shared(id, slots, Client { id, requests });
            return match serve(receiver).await {
                Some(code) => code,
                None => pending().await,
            };
        }
        Program::Exits => return 1,
        Program::NeverConnects => return pending().await,
    };
    let (workers, reset) = (&workers, &reset);
    let slots = (0..slots).map(|slot| async move {
        loop {
            let (requests, receiver) = mpsc::unbounded_channel();
            workers.add_slot(id, slot, Client { id, requests });
            tokio::select! {
                biased;
                () = reset.notified() => {}
                exit = serve(receiver) => if let Some(code) = exit {
                    return code;
                },
            }
            sleep(Duration::from_millis(1000 + 200 * u64::from(slot))).await;
        }
    });
    let mut slots = FuturesUnordered::from_iter(slots);
    slots.next().await.expect("there is a slot")
}

/// Serves a connection until it closes, or until a job ends the executor with an exit code.
async fn serve(mut requests: mpsc::UnboundedReceiver<(Job, oneshot::Sender<()>)>) -> Option<i32> {
    let mut running = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            Some((job, reply)) = running.next() => match job {
                Job::Work(_) => _ = oneshot::Sender::send(reply, ()),
                Job::Crash(_) => return Some(1),
            },
            request = requests.recv() => {
                let (job, reply) = request?;
                let (Job::Work(seconds) | Job::Crash(seconds)) = job;
                running.push(async move {
                    wait(seconds).await;
                    (job, reply)
                });
            }
        }
    }
}

fn pod(id: ExecutorId) -> String {
    format!("demo-exec-{id}")
}

/// Returns an executor's group and image.
fn describe(cluster: &FakeCluster, id: ExecutorId) -> (String, String) {
    cluster.world(|world| {
        let pod = world.pod(&pod(id)).expect("the pod exists");
        let json = serde_json::to_value(&**pod).expect("a pod is JSON");
        let image = json["spec"]["containers"][0]["image"].as_str();
        let group = pod.metadata.labels[labels::GROUP].clone();
        (group, image.expect("an image").to_owned())
    })
}

fn image(name: &str) -> PodTemplate {
    PodTemplate::from_image(name).expect("a valid template")
}

async fn wait(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

/// Starts a task that returns its executor.
fn spawn(workers: &Workers<Client>, job: Job) -> Task<ExecutorId> {
    tokio::spawn(workers.run(async move |client| client.call(job).await))
}

async fn result<R>(task: Task<R>) -> Result<R, TaskError> {
    let result = timeout(Duration::from_secs(3600), task).await;
    result.expect("the task ends").expect("no panic")
}

/// Runs a task of one second, and returns its executor.
async fn run(workers: &Workers<Client>) -> ExecutorId {
    let task = spawn(workers, Job::Work(1));
    result(task).await.expect("a result")
}

/// Runs a task of one second that leaves data.
async fn hold(workers: &Workers<Client>) -> Held<ExecutorId> {
    let task = workers.run_and_hold(async |client| client.call(Job::Work(1)).await);
    result(tokio::spawn(task)).await.expect("a result")
}
