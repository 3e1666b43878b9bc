//! An engine that uses the runtime's lease, saved targets, autoscaler, failure reports and shutdown,
//! and asserts what each promises. The seed chooses the config and the order of its steps.

use evenkeel::{
    Autoscaler, Cause, Cluster, Config, Event, ExecutorId, FailurePolicy, Fleet, Load, Notice,
    PodTemplate, Running, Shutdown, Span, core::output::Action, port::LeaseRequest,
};
use evenkeel_runtime::kept_targets;
use evenkeel_testing::{Failure, Fault, Pod, Simulation, Summary, seed, shared};
use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    env,
    error::Error,
    ops::Range,
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// The group whose target is saved, and the target with which each driver starts it.
const FIXED: (&str, u64) = ("fixed", 1);
/// The group that follows the autoscaler.
const AUTO: &str = "auto";
const MAX_AUTO: u64 = 3;
const TICK: Duration = Duration::from_secs(2);
const MAX_SILENT_TICKS: u32 = 4;

/// Returns the cluster for one controller, given the simulated one.
pub type Connect = fn(Arc<dyn Cluster>) -> Arc<dyn Cluster>;

/// Checks the range of seeds in the environment variable, or a few, and panics at a failure.
pub fn search(variable: &str, connect: Connect) {
    let seeds = env::var(variable).unwrap_or_else(|_| "0..6".to_owned());
    let (start, end) = seeds.split_once("..").expect("a range such as 0..100");
    let seeds = start.parse().unwrap()..end.parse().unwrap();
    let summaries = check(Simulation::new(), connect, seeds).unwrap();
    println!("{summaries:#?}");
    if let Some(summary) = summaries.last().filter(|it| it.seeds() >= 100) {
        assert!(Fault::ALL.iter().all(|fault| summary.injected(*fault) > 0));
    }
}

/// Checks the seeds, and returns the summaries of those without and with `Fault::LeaseLoss`.
pub fn check(
    base: Simulation,
    connect: Connect,
    seeds: Range<u64>,
) -> std::result::Result<Vec<Summary>, Failure> {
    let simulation = base
        .driver(move |cluster| driver(move || connect(cluster.clone())))
        .worker(worker)
        .fault_period(Duration::from_secs(150))
        .max_latency(Duration::from_millis(512))
        .with_all_invariants();
    let (with, without): (Vec<_>, Vec<_>) = seeds.partition(|seed| has_lease_loss(*seed));
    let first = simulation.clone().without(Fault::LeaseLoss);
    [(first, without), (simulation, with)]
        .into_iter()
        .filter(|(_, seeds)| !seeds.is_empty())
        .map(|(simulation, seeds)| simulation.try_check(seeds))
        .collect()
}

fn has_lease_loss(seed: u64) -> bool {
    seed % 2 == 1
}

#[derive(Clone, Copy, Debug)]
enum Step {
    /// Sets the target of the fixed group, and waits until it is saved and reached.
    Scale(u64),
    /// Runs this many tasks, and waits until the autoscaler has removed their executors.
    Work(u64),
    /// Starts a second controller beside the first, which then leaves.
    Handover,
    /// Reports an executor as failed, which either reconnects in time or must be killed.
    Disconnect { reconnects: bool },
}

/// The state that outlives a driver.
#[derive(Default)]
struct Database {
    steps_done: Cell<usize>,
    /// The targets that a new controller may start with: the last saved one, and all later ones.
    targets: RefCell<Vec<u64>>,
    /// The running workers, each with its group and the ticks since its last heartbeat.
    workers: RefCell<BTreeMap<ExecutorId, (String, u32)>>,
}

async fn worker(pod: Pod) {
    struct Connection(ExecutorId, Arc<Database>);
    impl Drop for Connection {
        fn drop(&mut self) {
            self.1.workers.borrow_mut().remove(&self.0);
        }
    }
    let connection = Connection(pod.id(), shared());
    let send_heartbeats = async {
        loop {
            (connection.1.workers.borrow_mut()).insert(pod.id(), (pod.group().to_owned(), 0));
            sleep(TICK).await;
        }
    };
    let stop = async {
        pod.terminated().await;
        // Some workers outlast their grace period.
        let delays = [0, 1, 5, 60];
        sleep(Duration::from_secs(delays[pod.id().sequence as usize % 4])).await;
    };
    tokio::select! {
        biased;
        () = send_heartbeats => {}
        () = stop => {}
    }
}

async fn driver(connect: impl Fn() -> Arc<dyn Cluster>) -> Result {
    let mut rng = fastrand::Rng::with_seed(seed());
    let mut steps = [
        Step::Scale(rng.u64(2..=3)),
        Step::Scale(rng.u64(1..=3)),
        Step::Work(rng.u64(1..8)),
        Step::Handover,
        Step::Disconnect {
            reconnects: rng.bool(),
        },
    ];
    rng.shuffle(&mut steps);
    let mut engine = Engine::start(connect())?;
    let database = engine.database.clone();
    if database.steps_done.get() < steps.len() {
        engine.check_restored_target().await;
    }
    for &step in &steps[database.steps_done.get()..] {
        match step {
            Step::Scale(target) => engine.scale(target).await?,
            Step::Work(tasks) => engine.work(tasks).await?,
            Step::Handover => engine = engine.hand_over(connect()).await?,
            Step::Disconnect { reconnects } => engine.disconnect(reconnects).await?,
        }
        database.steps_done.set(database.steps_done.get() + 1);
    }
    // The simulation checks that no pod remains.
    engine
        .shut_down(
            rng.choice([Some(Shutdown::Delete), Some(Shutdown::Drain), None])
                .flatten(),
        )
        .await
}

fn start_fleet(cluster: &Arc<dyn Cluster>) -> Result<Running> {
    let mut rng = fastrand::Rng::with_seed(!seed());
    let mut config = Config {
        seed: seed(),
        ..Config::default()
    };
    config.failing.on_max_failures = FailurePolicy::BackOff;
    config.living.lease_duration = Span::seconds([15, 15, 40][rng.usize(..3)]);
    config.ending.keep_finished = rng.u8(..4) == 0;
    config.shrinking.protect_busy = rng.u8(..4) == 0;
    config.growing.max_pending = (rng.u8(..4) == 0).then_some(2);
    let template = PodTemplate::from_image("worker:1")?;
    let mut builder = Fleet::builder(cluster.fleet())
        .config(config)
        .group(FIXED.0, FIXED.1, template.clone())
        .group(AUTO, 0, template)
        .scale_down_idle(Duration::from_secs(4))
        .keep_targets(true)
        .emit_actions(true);
    if rng.u8(..4) == 0 {
        builder = builder.pod_name_prefix("numbered-");
    }
    Ok(builder.start(cluster.clone())?)
}

struct Engine {
    cluster: Arc<dyn Cluster>,
    database: Arc<Database>,
    fleet: Running,
    registered: BTreeMap<ExecutorId, String>,
    /// When the task of each busy executor ends.
    tasks: BTreeMap<ExecutorId, Instant>,
    /// Whether the autoscaler reports on its group.
    is_following: bool,
    /// The executors that were reported as failed, and have reconnected in time.
    reconnected: BTreeSet<ExecutorId>,
    /// The executors that were deleted while their workers ran a task.
    interrupted: BTreeSet<ExecutorId>,
    lost: BTreeSet<ExecutorId>,
}

impl Engine {
    fn start(cluster: Arc<dyn Cluster>) -> Result<Self> {
        Ok(Self {
            fleet: start_fleet(&cluster)?,
            cluster,
            database: shared(),
            registered: BTreeMap::new(),
            tasks: BTreeMap::new(),
            is_following: false,
            reconnected: BTreeSet::new(),
            interrupted: BTreeSet::new(),
            lost: BTreeSet::new(),
        })
    }

    /// Waits for a moment, then reports the workers' connections and handles the fleet's events.
    /// Reports fail only after the fleet has ended, which the steps notice themselves.
    async fn tick(&mut self) {
        sleep(TICK).await;
        let handle = &self.fleet.handle;
        let mut workers = BTreeMap::new();
        for (id, (group, silent_ticks)) in &mut *self.database.workers.borrow_mut() {
            *silent_ticks += 1;
            if *silent_ticks <= MAX_SILENT_TICKS {
                workers.insert(*id, group.clone());
            }
        }
        for (&id, group) in &workers {
            if !self.registered.contains_key(&id) {
                let _ = handle.registered(id);
                if group == FIXED.0 || !self.is_following {
                    let _ = handle.idle(id, 0);
                }
            }
        }
        for id in self
            .registered
            .keys()
            .filter(|id| !workers.contains_key(id))
        {
            let _ = handle.failed(*id, "the connection broke");
        }
        self.registered = workers;
        while let Some(event) = self.fleet.events.try_recv() {
            match event {
                // The controller ignores an idle report until it knows the executor.
                Event::Notice(Notice::Started {
                    executor, group, ..
                }) if *group == *FIXED.0 || !self.is_following => _ = handle.idle(executor, 0),
                Event::Action {
                    action: Action::Delete { executor, .. },
                    ..
                } if self.registered.contains_key(&executor)
                    && self.tasks.get(&executor) > Some(&Instant::now()) =>
                {
                    self.interrupted.insert(executor);
                }
                Event::Notice(Notice::Drain { executor, .. }) => {
                    let is_auto = self.registered.get(&executor).is_some_and(|it| it == AUTO);
                    if !(is_auto && self.is_following) {
                        let _ = handle.drained(executor);
                    }
                }
                Event::Notice(Notice::Lost {
                    executor, cause, ..
                }) => {
                    assert!(self.lost.insert(executor), "{executor} was lost twice");
                    assert!(
                        !(self.interrupted.contains(&executor) && cause == Cause::Released),
                        "the autoscaler released {executor} during its task"
                    );
                    assert!(
                        !(self.reconnected.contains(&executor)
                            && matches!(&cause, Cause::Unhealthy { reason } if **reason == *"silent")),
                        "{executor} was killed although it had reconnected"
                    );
                }
                _ => {}
            }
        }
    }

    fn workers_in(&self, group: &str) -> u64 {
        self.registered.values().filter(|it| *it == group).count() as u64
    }

    /// Waits until the status and the running workers agree with the targets.
    async fn converge(&mut self) -> u64 {
        loop {
            self.tick().await;
            let status = self.fleet.handle.status().borrow().clone();
            let mut groups = status.groups.iter();
            if status.at_target && groups.all(|(name, it)| self.workers_in(name) == it.target) {
                return status.groups[FIXED.0].target;
            }
        }
    }

    async fn check_restored_target(&mut self) {
        let target = self.converge().await;
        let mut allowed = self.database.targets.borrow().clone();
        if allowed.is_empty() {
            allowed.push(FIXED.1);
        }
        // Another client's takeover discards the saved targets (LIVE-2).
        assert!(
            allowed.contains(&target) || has_lease_loss(seed()) && target == FIXED.1,
            "the restored target is {target}, but must be one of {allowed:?}"
        );
        allowed.push(target);
        *self.database.targets.borrow_mut() = allowed;
    }

    async fn scale(&mut self, target: u64) -> Result {
        self.database.targets.borrow_mut().push(target);
        self.fleet.handle.scale(FIXED.0, target)?;
        self.fleet.handle.flush_targets().await;
        while self.saved_target().await != Some(target) {
            self.tick().await;
        }
        *self.database.targets.borrow_mut() = vec![target];
        assert_eq!(self.converge().await, target, "the target has changed");
        Ok(())
    }

    async fn saved_target(&self) -> Option<u64> {
        let lease = timeout(TICK, self.cluster.lease(LeaseRequest::Get)).await;
        let targets = kept_targets(&lease.ok()?.ok()??, |_| None);
        targets.get(FIXED.0).copied()
    }

    async fn work(&mut self, mut waiting: u64) -> Result {
        let mut autoscaler = Autoscaler::new(1).at_most(MAX_AUTO).idle(TICK);
        self.is_following = true;
        let mut target = 1;
        while waiting > 0 || target > 0 || self.workers_in(AUTO) > 0 {
            self.tick().await;
            let now = Instant::now();
            let is_running = |id: &_, end: &mut _| *end > now && self.registered.contains_key(id);
            self.tasks.retain(is_running);
            let handle = &self.fleet.handle;
            let snapshot = handle.snapshot().await?;
            for (id, state) in snapshot.executors() {
                let is_usable =
                    state.is_registered() && !state.has_ended() && state.leaves_by().is_none();
                let is_free =
                    is_usable && **state.group() == *AUTO && !self.tasks.contains_key(&id);
                if is_free && waiting > 0 {
                    waiting -= 1;
                    let duration = Duration::from_secs(3 + 5 * (waiting % 4));
                    self.tasks.insert(id, now + duration);
                    // A drain must wait for the task that has just started.
                    if waiting % 3 == 1 {
                        handle.release([id])?;
                    }
                }
            }
            let load = Load {
                running: self.tasks.len() as u64,
                waiting,
                ..Load::default()
            };
            let needed = self.tasks.keys().copied().collect();
            autoscaler.follow(handle, AUTO, load, &needed).await?;
            handle.snapshot().await?;
            target = handle.status().borrow().groups[AUTO].target;
            let demand = (load.running + waiting).min(MAX_AUTO);
            assert!(
                (demand..=MAX_AUTO).contains(&target),
                "{target} for {load:?}"
            );
        }
        self.is_following = false;
        Ok(())
    }

    /// The invariant S1 fails if both controllers write.
    async fn hand_over(mut self, cluster: Arc<dyn Cluster>) -> Result<Self> {
        let mut next = Self::start(cluster)?;
        self.tick().await;
        self.fleet.handle.scale(AUTO, 1)?;
        self.tick().await;
        self.fleet.handle.shutdown(Shutdown::Leave)?;
        while timeout(Duration::ZERO, self.fleet.finished())
            .await
            .is_err()
        {
            next.tick().await;
        }
        next.check_restored_target().await;
        Ok(next)
    }

    async fn disconnect(&mut self, reconnects: bool) -> Result {
        self.converge().await;
        let id = *self
            .registered
            .keys()
            .next()
            .ok_or("no worker is running")?;
        let reported_at = Instant::now();
        self.fleet.handle.failed(id, "silent")?;
        self.tick().await;
        if reconnects && self.registered.contains_key(&id) && reported_at.elapsed() == TICK {
            self.fleet.handle.registered(id)?;
            self.reconnected.insert(id);
            for _ in 0..5 {
                self.tick().await;
            }
        }
        while !self.reconnected.contains(&id) && self.registered.contains_key(&id) {
            self.tick().await;
        }
        Ok(())
    }

    /// Without a mode, the fleet is dropped.
    async fn shut_down(mut self, mode: Option<Shutdown>) -> Result {
        let Some(mode) = mode else {
            let handle = self.fleet.handle.clone();
            drop(self);
            assert!(handle.wait_until(|_| false).await.is_err());
            return Ok(());
        };
        self.fleet.handle.shutdown(mode)?;
        loop {
            if let Ok(result) = timeout(Duration::ZERO, self.fleet.finished()).await {
                return Ok(result?);
            }
            self.tick().await;
        }
    }
}
