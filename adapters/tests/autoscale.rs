//! Tests of the autoscaler: the target calculation alone, and an engine with random work on a fake
//! cluster that kills executors.

use crate::on_fake::{healthy_cluster, start};
use evenkeel::{
    Event, Running,
    autoscale::{Autoscaler, Load, Needed},
    core::{
        ExecutorId, Span, Time,
        config::Shrink,
        output::{Cause, Notice},
    },
    fake::FakeCluster,
};
use fastrand::Rng;
use std::{collections::BTreeMap, future::pending, time::Duration};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep},
};

fn load(running: u64, waiting: u64) -> Load {
    Load {
        running,
        waiting,
        ..Load::default()
    }
}

#[test]
fn target_is_tasks_divided_by_slots() {
    let mut plain = Autoscaler::new(4);
    for (running, waiting, target) in [(0, 0, 0), (0, 1, 1), (4, 0, 1), (4, 1, 2), (0, 8, 2)] {
        assert_eq!(plain.target(Time(0), load(running, waiting)), target);
    }
    let mut bounded = Autoscaler::new(4).at_least(1).at_most(3);
    assert_eq!(bounded.target(Time(0), load(0, 0)), 1);
    assert_eq!(bounded.target(Time(0), load(4, u64::MAX)), 3);
}

#[test]
fn no_executor_is_added_if_tasks_finish_before_it_starts() {
    let target = |running, waiting, millis: u64| {
        let load = Load {
            done: 3,
            took: Span(3 * millis),
            ..load(running, waiting)
        };
        let mut autoscaler = Autoscaler::new(1).start_up(Span::seconds(10));
        autoscaler.target(Time(0), load)
    };
    // Two executors finish 100 tasks of 0.1 s in five seconds, before a new executor could start.
    assert_eq!(target(2, 100, 100), 2);
    // With 1 s tasks, 80 remain after the 10 s startup time. That is ten each for eight more
    // executors.
    assert_eq!(target(2, 100, 1000), 10);
    // Long tasks get one executor each.
    assert_eq!(target(2, 100, 60_000), 102);
    // Any waiting task needs at least one executor, and no tasks need none.
    assert_eq!(target(0, 1, 1), 1);
    assert_eq!(target(0, 0, 1), 0);
}

#[test]
fn tasks_that_keep_running_raise_the_expected_duration() {
    let mut autoscaler = Autoscaler::new(1).start_up(Span::seconds(30));
    let mut target = |seconds: u64, done: u64| {
        let took = Span::seconds(done);
        let load = Load {
            done,
            took,
            ..load(1, 9)
        };
        autoscaler.target(Time(seconds * 1000), load)
    };
    // While tasks of one second complete, one executor is enough.
    assert_eq!([target(0, 1), target(60, 61)], [1, 1]);
    assert_eq!([target(70, 61), target(120, 61)], [3, 10]);
}

/// Checks the definition: the target is the maximum demand at any time within the last `idle`.
#[test]
fn target_is_peak_demand_in_idle_window() {
    for seed in 0..300 {
        let mut rng = Rng::with_seed(seed);
        let idle = Span(rng.u64(0..50));
        let mut autoscaler = Autoscaler::new(1).idle(idle);
        let (mut now, mut samples) = (Time(0), Vec::new());
        for _ in 0..200 {
            now = now.after(Span(rng.u64(0..20)));
            let needed = rng.u64(0..10);
            samples.push((now, needed));
            let until = samples
                .iter()
                .skip(1)
                .map(|(at, _)| *at)
                .chain([Time::NEVER]);
            let recent = samples.iter().zip(until);
            let recent = recent.filter(|(_, until)| until.after(idle) > now);
            let peak = recent.map(|((_, needed), _)| *needed).max();
            let target = autoscaler.target(now, load(0, needed));
            assert_eq!(Some(target), peak, "seed {seed}: {samples:?}");
        }
    }
}

const STEP: Duration = Duration::from_millis(200);
const MAX_EXECUTORS: u64 = 6;
const TASKS_PER_EXECUTOR: usize = 2;

/// An engine whose tasks arrive in batches. A task's output is needed until its batch is done.
struct Engine {
    fleet: Running,
    connections: mpsc::UnboundedReceiver<ExecutorId>,
    autoscaler: Autoscaler,
    waiting: usize,
    /// For each executor: the end times of its running tasks, and the number of tasks it has
    /// completed in this batch.
    executors: BTreeMap<ExecutorId, (Vec<Instant>, usize)>,
    killed: usize,
}

impl Engine {
    fn start(cluster: &FakeCluster) -> Self {
        let mut config = evenkeel::defaults::config();
        config.failing.max_failures = Some(1_000_000);
        config.other_groups.shrink = Shrink::Idle {
            timeout: Span::seconds(5),
        };
        let (connect, connections) = mpsc::unbounded_channel();
        tokio::spawn(cluster.clone().play(move |executor| {
            let connect = connect.clone();
            async move {
                let _ = connect.send(executor);
                pending().await
            }
        }));
        Self {
            fleet: start(cluster, config, &[("a", 0)]),
            connections,
            autoscaler: Autoscaler::new(TASKS_PER_EXECUTOR as u64)
                .at_most(MAX_EXECUTORS)
                .idle(Span::seconds(5)),
            waiting: 0,
            executors: BTreeMap::new(),
            killed: 0,
        }
    }

    fn on_event(&mut self, event: Event) {
        if let Event::Notice(Notice::Lost {
            executor, cause, ..
        }) = event
            && let Some((running, done)) = self.executors.remove(&executor)
        {
            let lost = running.len() + done;
            assert!(lost == 0 || cause != Cause::Shrunk, "{executor} was needed");
            self.killed += usize::from(lost > 0);
            self.waiting += lost;
        }
    }

    async fn step(&mut self, rng: &mut Rng) {
        sleep(STEP).await;
        while let Some(event) = self.fleet.events.try_recv() {
            self.on_event(event);
        }
        while let Ok(executor) = self.connections.try_recv() {
            self.executors.insert(executor, Default::default());
            self.fleet
                .handle
                .registered(executor)
                .expect("the fleet is running");
        }
        let leaving = self
            .fleet
            .handle
            .leaving()
            .await
            .expect("the fleet is running");
        let now = Instant::now();
        for (executor, (running, done)) in &mut self.executors {
            let before = running.len();
            running.retain(|until| *until > now);
            *done += before - running.len();
            while running.len() < TASKS_PER_EXECUTOR
                && self.waiting > 0
                && !leaving.contains(executor)
            {
                running.push(now + Duration::from_millis(rng.u64(100..10_000)));
                self.waiting -= 1;
            }
        }
        let running: usize = self.executors.values().map(|(tasks, _)| tasks.len()).sum();
        if running + self.waiting == 0 {
            self.executors.values_mut().for_each(|(_, done)| *done = 0);
        }
        let needed = self
            .executors
            .iter()
            .filter(|(_, (tasks, done))| tasks.len() + done > 0);
        let needed: Needed = needed.map(|(executor, _)| *executor).collect();
        let load = load(running as u64, self.waiting as u64);
        let followed = self
            .autoscaler
            .follow(&self.fleet.handle, "a", load, &needed);
        followed.await.expect("the fleet is running");
    }

    fn is_done(&self) -> bool {
        self.waiting == 0
            && self
                .executors
                .values()
                .all(|(running, _)| running.is_empty())
    }
}

#[tokio::test(start_paused = true)]
async fn executors_scale_up_for_tasks_and_down_when_unneeded() {
    let mut killed = 0;
    for seed in 0..8 {
        let mut rng = Rng::with_seed(seed);
        let cluster = healthy_cluster();
        let mut engine = Engine::start(&cluster);
        for _ in 0..3 {
            engine.waiting += rng.usize(1..100);
            let mut steps = 0;
            while !engine.is_done() {
                engine.step(&mut rng).await;
                let status = engine.fleet.handle.status().borrow().clone();
                let counting = status.groups.get("a").map_or(0, |group| group.counting);
                assert!(counting <= MAX_EXECUTORS, "seed {seed}: {counting}");
                if rng.u32(0..50) == 0
                    && let Some((executor, _)) = rng.choice(&engine.executors)
                {
                    let name = executor.pod_name("demo");
                    // The executor may have terminated already.
                    let _ = cluster.world(|world| world.kill_container(&name, 137, None));
                }
                steps += 1;
                assert!(
                    steps < 10_000,
                    "seed {seed}: {} tasks are still waiting",
                    engine.waiting
                );
            }
            // Some pauses are too short for any executor to be released.
            for _ in 0..rng.u32(0..60) {
                engine.step(&mut rng).await;
            }
        }
        for _ in 0..300 {
            engine.step(&mut rng).await;
        }
        assert_eq!(
            cluster.world(|world| world.pods().count()),
            0,
            "seed {seed}"
        );
        killed += engine.killed;
    }
    assert!(killed > 8, "only {killed} executors were killed while busy");
}

#[tokio::test(start_paused = true)]
async fn idle_executors_are_removed_and_needed_ones_are_busy() {
    use crate::on_fake::{healthy_cluster, serve, template};
    let builder = evenkeel::Fleet::builder("demo").group("a", 5, template());
    let started = builder.start(std::sync::Arc::new(healthy_cluster()));
    let mut fleet = started.expect("the fleet starts");
    serve(&mut fleet, 30).await;
    let first = evenkeel::ExecutorId::new(1, 1);
    let (mut autoscaler, needed) = (Autoscaler::new(4), Needed::from([first]));
    for _ in 0..20 {
        let followed = autoscaler.follow(&fleet.handle, "a", Load::default(), &needed);
        followed.await.expect("the fleet is running");
        serve(&mut fleet, 10).await;
    }
    let snapshot = fleet.handle.snapshot().await.expect("the fleet is running");
    let executors = snapshot.executors().map(|(id, it)| (id, it.is_busy()));
    assert_eq!(Vec::from_iter(executors), [(first, true)]);
}
