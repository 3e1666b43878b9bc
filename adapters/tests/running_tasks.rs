//! `Workers` runs tasks on the executors' connections, and makes the fleet's reports.

use crate::on_fake::{healthy_cluster, start};
use evenkeel::{
    Autoscaler, BlockedReason, Cause, Config, Event, ExecutorId, FakeCluster, Notice, Running,
    Shutdown, TaskError, TaskErrorKind, Workers,
    api::labels,
    fake::{Disruption, Exit, Kind, StartFault, Verb},
};
use futures::{FutureExt, future::join_all};
use std::{
    collections::BTreeSet,
    future::pending,
    io,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, timeout},
};

/// A connection. Its `Weak` shows whether it has been dropped.
#[derive(Clone)]
struct Link(Arc<ExecutorId>);

type Task<R> = JoinHandle<Result<R, TaskError>>;

struct Engine {
    cluster: FakeCluster,
    fleet: Running,
    workers: Workers<Link>,
}

fn id(sequence: u32) -> ExecutorId {
    ExecutorId::new(1, sequence)
}

fn pod(sequence: u32) -> String {
    format!("demo-exec-1-{sequence}")
}

async fn wait(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

async fn result<R>(task: Task<R>) -> Result<R, TaskError> {
    let result = timeout(Duration::from_secs(1800), task).await;
    result.expect("the task ends").expect("no panic")
}

/// Starts a task that takes this long, and returns its executor.
fn work(workers: &Workers<Link>, seconds: u64) -> Task<ExecutorId> {
    tokio::spawn(workers.run(async move |link| {
        wait(seconds).await;
        io::Result::Ok(*link.0)
    }))
}

/// Starts a task that hangs on the first executor, and returns any other one.
fn hang_on_first(workers: &Workers<Link>) -> Task<ExecutorId> {
    tokio::spawn(workers.run(async |link| match *link.0 == id(1) {
        true => pending().await,
        false => io::Result::Ok(*link.0),
    }))
}

/// Starts a task whose connection fails on the first executor, and returns any other one.
fn fail_on_first(workers: &Workers<Link>) -> Task<ExecutorId> {
    tokio::spawn(workers.run(async |link| match *link.0 == id(1) {
        true => Err("connection reset"),
        false => Ok(*link.0),
    }))
}

impl Engine {
    /// Starts a fleet whose executors run, but have not connected.
    async fn new(targets: &[(&str, u64)]) -> Self {
        Self::on(healthy_cluster(), targets).await
    }

    async fn on(cluster: FakeCluster, targets: &[(&str, u64)]) -> Self {
        let mut fleet = start(&cluster, Config::default(), targets);
        let workers = Workers::new(&mut fleet);
        wait(10).await;
        Self {
            cluster,
            fleet,
            workers,
        }
    }

    /// Lets each executor connect once, when it runs.
    fn connect_all(&self, slots: u16) {
        let workers = self.workers.clone();
        tokio::spawn(self.cluster.clone().play(move |id| {
            (0..slots).for_each(|slot| workers.add_slot(id, slot, Link(id.into())));
            pending()
        }));
    }

    fn connect(&self, sequence: u32) -> Weak<ExecutorId> {
        let link = Arc::new(id(sequence));
        let weak = Arc::downgrade(&link);
        self.workers.add(id(sequence), Link(link));
        weak
    }

    /// Ends an executor, which the cluster reports 2 seconds later.
    fn end_soon(&self, sequence: u32, exit: Exit) {
        let cluster = self.cluster.clone();
        tokio::spawn(async move {
            wait(2).await;
            cluster.world(|world| world.end_container(&pod(sequence), &exit))
        });
    }

    fn losses(&mut self) -> Vec<(ExecutorId, Cause)> {
        let events = std::iter::from_fn(|| self.fleet.events.try_recv());
        let losses = events.filter_map(|event| match event {
            Event::Notice(Notice::Lost {
                executor, cause, ..
            }) => Some((executor, cause)),
            _ => None,
        });
        losses.collect()
    }

    fn group_of(&self, executor: ExecutorId) -> String {
        self.cluster.world(|world| {
            let pod = world.pod(&pod(executor.sequence)).expect("the pod exists");
            pod.metadata.labels[labels::GROUP].clone()
        })
    }

    fn pods(&self) -> usize {
        self.cluster.world(|world| world.pods().count())
    }
}

#[tokio::test(start_paused = true)]
async fn tasks_start_in_order_and_fill_every_slot() {
    let engine = Engine::new(&[("a", 2)]).await;
    engine.connect_all(3);
    wait(1).await;
    let (starts, begin) = (&Mutex::new(Vec::new()), Instant::now());
    let tasks = (0..12).map(|number| {
        engine.workers.run(async move |_| {
            starts.lock().expect("no panic").push(number);
            wait(10).await;
            io::Result::Ok(())
        })
    });
    assert!(join_all(tasks).await.iter().all(Result::is_ok));
    assert_eq!(*starts.lock().expect("no panic"), Vec::from_iter(0..12));
    assert_eq!(begin.elapsed().as_secs(), 20);
    let status = engine.fleet.handle.fleet_status().await;
    assert_eq!(status.groups["a"].ready, 2);
}

#[tokio::test(start_paused = true)]
async fn a_task_that_borrows_can_be_spawned() {
    let engine = Engine::new(&[("a", 1)]).await;
    engine.connect(1);
    let (workers, text) = (engine.workers.clone(), String::from("four"));
    let task = tokio::spawn(async move { workers.run(async |_| io::Result::Ok(text.len())).await });
    assert_eq!(result(task).await.expect("a result"), 4);
}

#[tokio::test(start_paused = true)]
async fn a_busy_group_neither_lends_nor_blocks_executors() {
    let engine = Engine::new(&[("a", 1), ("b", 1)]).await;
    engine.connect_all(1);
    let (a, b) = (engine.workers.group("a"), engine.workers.group("b"));
    let (first, second) = (work(&a, 100), work(&a, 100));
    let begin = Instant::now();
    for task in [work(&b, 1), work(&engine.workers, 1)] {
        assert_eq!(engine.group_of(result(task).await.expect("a result")), "b");
    }
    assert!(begin.elapsed().as_secs() < 5);
    assert_eq!((a.load().running, a.load().waiting), (1, 1));
    assert_eq!((b.load().running, b.load().waiting), (0, 0));
    for task in [first, second] {
        assert_eq!(engine.group_of(result(task).await.expect("a result")), "a");
    }
    let error = result(work(&engine.workers.group("c"), 1)).await;
    let error = error.expect_err("there is no such group");
    assert_eq!(error.kind, TaskErrorKind::NoSuchGroup("c".into()));
}

#[tokio::test(start_paused = true)]
async fn a_failed_connection_moves_the_task_and_replaces_the_executor() {
    let mut engine = Engine::new(&[("a", 2)]).await;
    // The first executor's other connections must not use up the attempts.
    engine.connect_all(8);
    wait(1).await;
    let task = fail_on_first(&engine.workers.max_attempts(2));
    assert_eq!(result(task).await.expect("a result"), id(2));
    wait(60).await;
    let reason = "connection reset".into();
    assert_eq!(engine.losses(), [(id(1), Cause::Unhealthy { reason })]);
    assert_eq!(engine.pods(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_failed_connection_spares_the_executors_other_tasks() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    engine.connect_all(2);
    let long = work(&engine.workers, 200);
    let moved = result(fail_on_first(&engine.workers)).await;
    assert_eq!(moved.expect("a result"), id(2));
    assert!(!long.is_finished());
    assert_eq!(result(long).await.expect("a result"), id(1));
    wait(60).await;
    assert_eq!(engine.losses(), [(id(1), Cause::Released)]);
}

#[tokio::test(start_paused = true)]
async fn an_error_of_the_task_itself_is_returned_at_once() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    let link = engine.connect(1);
    let task = async |_: &mut Link| io::Result::Ok(Err::<(), _>("bad input"));
    let own = engine
        .workers
        .run(task)
        .await
        .expect("the connection works");
    assert_eq!(own, Err("bad input"));
    wait(60).await;
    assert_eq!((link.strong_count(), engine.losses()), (1, vec![]));
}

#[tokio::test(start_paused = true)]
async fn the_final_error_has_the_cause_of_each_attempt() {
    let engine = Engine::new(&[("a", 3)]).await;
    engine.connect_all(1);
    wait(1).await;
    let poison = engine.workers.max_attempts(2).run(async |link| {
        engine.end_soon(link.0.sequence, Exit::out_of_memory());
        Err::<(), _>("connection reset")
    });
    let error = poison.await.expect_err("every attempt fails");
    assert_eq!(error.kind, TaskErrorKind::AttemptsExhausted);
    assert_eq!(
        error.to_string(),
        "every attempt to run the task has failed; \
         attempt 1 on executor 1-1 (oom_killed): connection reset; \
         attempt 2 on executor 1-2 (oom_killed): connection reset"
    );
}

#[tokio::test(start_paused = true)]
async fn many_dead_executors_do_not_use_up_the_attempts() {
    let engine = Engine::new(&[("a", 10)]).await;
    engine.connect_all(1);
    wait(1).await;
    for sequence in 1..10 {
        engine.end_soon(sequence, Exit::with_code(1));
    }
    let task = engine.workers.run(async |link| match link.0.sequence {
        ..10 => Err("connection reset"),
        _ => Ok(()),
    });
    task.await.expect("a result");
}

#[tokio::test(start_paused = true)]
async fn a_task_leaves_a_lost_executor_whose_connection_stays_open() {
    let engine = Engine::new(&[("a", 1)]).await;
    engine.connect_all(1);
    let task = hang_on_first(&engine.workers);
    wait(5).await;
    let deleted = engine.cluster.world(|world| world.delete_by_force(&pod(1)));
    deleted.expect("the pod exists");
    assert_eq!(result(task).await.expect("a result"), id(2));
}

#[tokio::test(start_paused = true)]
async fn a_task_leaves_a_silent_node_as_soon_as_kubernetes_notices() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    engine.connect_all(1);
    let task = hang_on_first(&engine.workers);
    wait(5).await;
    engine.cluster.world(|world| {
        let node = world.pod(&pod(1)).and_then(|it| it.spec.node_name.clone());
        assert!(world.silence_node(&node.expect("the pod has a node")));
    });
    let begin = Instant::now();
    assert_eq!(result(task).await.expect("a result"), id(2));
    assert!(begin.elapsed().as_secs() < 60, "{:?}", begin.elapsed());
    wait(120).await;
    assert_eq!(engine.losses(), [(id(1), Cause::NodeLost)]);
}

#[tokio::test(start_paused = true)]
async fn a_reconnect_replaces_the_connection_and_repeats_its_task() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    let old = engine.connect(1);
    let (task, begin) = (work(&engine.workers, 100), Instant::now());
    wait(50).await;
    engine.connect(1);
    assert_eq!(result(task).await.expect("a result"), id(1));
    assert_eq!((old.strong_count(), begin.elapsed().as_secs()), (0, 150));
    assert_eq!(engine.losses(), []);
}

#[tokio::test(start_paused = true)]
async fn an_executor_that_reconnects_is_kept_unless_it_keeps_failing() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    engine.connect(1);
    let task = fail_on_first(&engine.workers);
    for _ in 0..2 {
        wait(4).await;
        assert_eq!(engine.pods(), 1);
        engine.connect(1);
    }
    wait(60).await;
    assert!(matches!(
        engine.losses()[..],
        [(_, Cause::Unhealthy { .. })]
    ));
    engine.connect(2);
    assert_eq!(result(task).await.expect("a result"), id(2));
}

#[tokio::test(start_paused = true)]
async fn a_canceled_task_drops_its_connection() {
    for reconnects in [true, false] {
        let mut engine = Engine::new(&[("a", 1)]).await;
        let link = engine.connect(1);
        let task = work(&engine.workers, 100);
        wait(1).await;
        task.abort();
        wait(1).await;
        assert_eq!((link.strong_count(), engine.workers.load().running), (0, 0));
        if reconnects {
            engine.connect(1);
        }
        wait(60).await;
        let expected = (!reconnects).then_some((id(1), Cause::Released));
        assert_eq!(engine.losses(), Vec::from_iter(expected));
    }
}

#[tokio::test(start_paused = true)]
async fn a_task_that_has_not_started_leaves_the_connection_intact() {
    let engine = Engine::new(&[("a", 1)]).await;
    let never = async |_: &mut Link| -> io::Result<()> { panic!("the task was canceled") };
    let (mut assigned, mut waiting) = (
        engine.workers.run(never).boxed(),
        engine.workers.run(never).boxed(),
    );
    assert!((&mut assigned).now_or_never().is_none());
    assert!((&mut waiting).now_or_never().is_none());
    let link = engine.connect(1);
    wait(1).await;
    let load = engine.workers.load();
    assert_eq!((load.running, load.waiting), (1, 1));
    drop((waiting, assigned));
    let next = result(work(&engine.workers, 1)).await;
    assert_eq!((next.expect("a result"), link.strong_count()), (id(1), 1));
}

#[tokio::test(start_paused = true)]
async fn a_shared_client_keeps_its_slots_after_a_cancellation() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    engine.workers.add_shared(id(1), 2, Link(id(1).into()));
    let task = work(&engine.workers, 100);
    wait(1).await;
    task.abort();
    wait(60).await;
    let begin = Instant::now();
    for task in [(); 4].map(|()| work(&engine.workers, 10)) {
        result(task).await.expect("a result");
    }
    assert_eq!((begin.elapsed().as_secs(), engine.losses()), (20, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_draining_executor_finishes_its_tasks_and_gets_no_more() {
    let mut engine = Engine::new(&[("a", 1)]).await;
    engine.connect_all(2);
    let long = work(&engine.workers, 100);
    wait(1).await;
    engine.fleet.handle.release([id(1)]).expect("released");
    wait(1).await;
    let next = result(work(&engine.workers, 1)).await;
    assert_eq!(next.expect("a result"), id(2));
    assert_eq!(result(long).await.expect("a result"), id(1));
    wait(40).await;
    assert_eq!(engine.losses(), [(id(1), Cause::Released)]);
}

#[tokio::test(start_paused = true)]
async fn drains_are_confirmed_only_for_executors_that_no_other_code_uses() {
    let mut engine = Engine::new(&[("a", 2)]).await;
    let handle = engine.fleet.handle.clone();
    handle.registered(id(1)).expect("registered");
    handle.release([id(1), id(2)]).expect("released");
    wait(60).await;
    assert_eq!(engine.losses(), [(id(2), Cause::Released)]);
}

#[tokio::test(start_paused = true)]
async fn unknown_and_ended_executors_get_no_tasks() {
    let engine = Engine::new(&[("a", 1)]).await;
    let evicted = (engine.cluster).world(|world| world.disrupt(&pod(1), Disruption::Eviction));
    evicted.expect("the pod exists");
    wait(60).await;
    let task = work(&engine.workers, 1);
    let links = [engine.connect(1), engine.connect(99)];
    wait(5).await;
    assert_eq!(links.map(|link| link.strong_count()), [0, 0]);
    engine.connect(2);
    assert_eq!(result(task).await.expect("a result"), id(2));
}

#[tokio::test(start_paused = true)]
async fn the_autoscaler_follows_the_load_and_spares_busy_executors() {
    let cluster = healthy_cluster();
    let builder = evenkeel::Fleet::builder("demo").group("a", 0, crate::on_fake::template());
    let builder = builder.scale_down_idle(Duration::from_secs(10));
    let mut fleet = builder.start(Arc::new(cluster.clone())).expect("started");
    let workers = Workers::new(&mut fleet);
    workers.autoscale("a", Autoscaler::new(2).at_most(3));
    let engine = Engine {
        cluster,
        fleet,
        workers,
    };
    engine.connect_all(2);
    let short = [(); 9].map(|()| work(&engine.workers, 30));
    let long = work(&engine.workers, 600);
    let mut used = BTreeSet::new();
    for task in short {
        used.insert(result(task).await.expect("a result"));
    }
    wait(120).await;
    assert_eq!((used.len(), engine.pods()), (3, 1));
    assert!(used.contains(&result(long).await.expect("a result")));
    wait(120).await;
    assert_eq!(engine.pods(), 0);
}

#[tokio::test(start_paused = true)]
async fn first_task_after_a_quiet_time_scales_without_delay() {
    // The task arrives at each point between two of the slow ticks.
    for offset in (0..2000).step_by(400) {
        let cluster = healthy_cluster();
        let builder = evenkeel::Fleet::builder("demo").group("a", 0, crate::on_fake::template());
        let mut fleet = builder.start(Arc::new(cluster.clone())).expect("started");
        let workers = Workers::new(&mut fleet);
        workers.autoscale("a", Autoscaler::new(1));
        tokio::time::sleep(Duration::from_millis(100_000 + offset)).await;
        let _task = work(&workers, 1);
        tokio::time::sleep(Duration::from_millis(300)).await;
        let status = fleet.handle.fleet_status().await;
        assert_eq!(status.groups["a"].desired, 1, "{offset}");
    }
}

#[tokio::test(start_paused = true)]
async fn tasks_fail_if_the_fleet_cannot_get_executors() {
    let (halting, forbidden) = (healthy_cluster(), healthy_cluster());
    halting.world(|world| world.set_start_fault(Some(StartFault::ImagePull { tries: None })));
    forbidden.world(|world| world.deny(Kind::Pods, Verb::Create));
    for (cluster, expected) in [
        (forbidden, BlockedReason::PermissionDenied),
        (halting, BlockedReason::Halted),
    ] {
        let engine = Engine::on(cluster, &[("a", 3), ("unused", 0)]).await;
        for workers in [engine.workers.clone(), engine.workers.group("a")] {
            let error = result(work(&workers, 1)).await.expect_err("no executor");
            assert!(
                matches!(error.kind, TaskErrorKind::Blocked { reason, .. } if reason == expected),
                "{error}"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_fails_waiting_tasks_and_only_a_drain_finishes_running_ones() {
    for mode in [Shutdown::Drain, Shutdown::Delete, Shutdown::Leave] {
        let mut engine = Engine::new(&[("a", 1)]).await;
        let link = engine.connect(1);
        let (running, waiting) = (work(&engine.workers, 100), work(&engine.workers, 1));
        wait(1).await;
        engine.fleet.handle.shutdown(mode).expect("shut down");
        let kind = async |task| result(task).await.err().map(|error| error.kind);
        let ended = Some(TaskErrorKind::Ended);
        assert_eq!(kind(waiting).await, ended);
        let expected = ended.clone().filter(|_| mode != Shutdown::Drain);
        assert_eq!(kind(running).await, expected);
        engine.fleet.finished().await.expect("a clean shutdown");
        assert_eq!(kind(work(&engine.workers, 1)).await, ended);
        assert_eq!(link.strong_count(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn workers_do_not_keep_a_dropped_fleet_running() {
    let Engine { fleet, workers, .. } = Engine::new(&[("a", 1)]).await;
    let task = work(&workers, 1);
    drop(fleet);
    let error = result(task).await.expect_err("the fleet has ended");
    assert_eq!(error.kind, TaskErrorKind::Ended);
}
