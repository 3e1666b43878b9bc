//! A task gets an executor or an error, and the autoscalers start what the tasks need.

use super::*;
use evenkeel::{
    Autoscaler, BlockedReason, GroupSpec, Shutdown, TaskErrorKind,
    fake::{Fault, StartFault},
};
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::time::Instant;

fn assert_blocked(result: Result<ExecutorId, TaskError>, expected: &str) {
    let error = result.expect_err("the group cannot start");
    assert!(
        matches!(&error.kind, TaskErrorKind::Blocked { group, reason, .. }
            if &**group == expected && *reason == BlockedReason::ProbeFailed),
        "{error}"
    );
}

/// Returns programs of which only those of the group `a` are `broken`.
fn with_broken_a(broken: Program) -> impl Fn(&str, &str) -> Program {
    move |group: &str, _: &str| match group {
        "a" => broken,
        _ => Program::Slots(1),
    }
}

#[tokio::test(start_paused = true)]
async fn a_task_fails_if_its_group_cannot_start_beside_one_that_works() {
    for (broken, limit) in [(Program::Exits, 500), (Program::NeverConnects, 700)] {
        let engine = Engine::new(&[("a", 2), ("b", 1)], with_broken_a(broken));
        let begin = Instant::now();
        let task = spawn(&engine.workers.group("a"), Job::Work(1));
        let ungrouped = [(); 3].map(|()| spawn(&engine.workers, Job::Work(400)));
        assert_blocked(result(task).await, "a");
        assert!(begin.elapsed().as_secs() < limit, "{:?}", begin.elapsed());
        for task in ungrouped {
            result(task).await.expect("a result");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_task_fails_if_the_cluster_rejects_the_pods_of_its_group() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_group_fault("a", Some(Fault::invalid("bad name"))));
    let program = |_: &str, _: &str| Program::Slots(1);
    let engine = Engine::on(cluster, Config::default(), &[("a", 0), ("b", 1)], program);
    engine.workers.autoscale("a", Autoscaler::new(1));
    let task = spawn(&engine.workers.group("a"), Job::Work(1));
    assert_blocked(result(task).await, "a");
}

#[tokio::test(start_paused = true)]
async fn a_task_fails_if_a_fleet_that_has_worked_cannot_start() {
    let engine = Engine::ready(1, Program::Slots(1)).await;
    let id = run(&engine.workers).await;
    let fault = StartFault::ImagePull { tries: None };
    engine.cluster.world(|it| it.set_start_fault(Some(fault)));
    engine.delete(id);
    wait(1).await;
    assert_blocked(result(spawn(&engine.workers, Job::Work(1))).await, "a");
    engine.cluster.world(|it| it.set_start_fault(None));
    run(&engine.workers).await;
}

#[tokio::test(start_paused = true)]
async fn a_task_outlasts_a_short_outage_of_its_group() {
    let is_broken = Arc::new(AtomicBool::new(false));
    let flag = is_broken.clone();
    let engine = Engine::new(&[("a", 1)], move |_, _| {
        match flag.load(Ordering::Relaxed) {
            true => Program::Exits,
            false => Program::Slots(1),
        }
    });
    let task = spawn(&engine.workers, Job::Work(1000));
    wait(900).await;
    is_broken.store(true, Ordering::Relaxed);
    engine.delete(ExecutorId::new(1, 1));
    wait(150).await;
    is_broken.store(false, Ordering::Relaxed);
    result(task).await.expect("a result");
}

fn with_fixed_image(_: &str, image: &str) -> Program {
    match image {
        "fixed:1" => Program::Slots(1),
        _ => Program::NeverConnects,
    }
}

#[tokio::test(start_paused = true)]
async fn a_corrected_template_replaces_executors_that_never_connected() {
    let mut engine = Engine::new(&[("a", 3)], with_fixed_image);
    wait(30).await;
    let spec = GroupSpec::new(image("fixed:1"));
    engine.fleet.handle.set_group("a", spec).expect("changed");
    let ready = engine.fleet.handle.wait_until_ready();
    let ready = timeout(Duration::from_secs(120), ready).await;
    ready.expect("no timeout").expect("ready");
    run(&engine.workers).await;
    wait(60).await;
    let causes = engine.losses().into_iter().map(|(_, cause)| cause);
    assert_eq!(Vec::from_iter(causes), vec![Cause::Rolled; 3]);
}

#[tokio::test(start_paused = true)]
async fn a_restart_with_a_corrected_template_replaces_them_too() {
    let mut engine = Engine::new(&[("a", 3)], |_, _| Program::NeverConnects);
    wait(30).await;
    let left = engine.fleet.handle.shutdown(Shutdown::Leave);
    left.expect("shut down");
    engine.fleet.finished().await.expect("a clean shutdown");
    let engine = Engine::on(engine.cluster, Config::default(), &[], with_fixed_image);
    let (handle, spec) = (&engine.fleet.handle, GroupSpec::new(image("fixed:1")));
    handle.set_group("a", spec).expect("added");
    handle.scale("a", 3).expect("scaled");
    let ready = timeout(Duration::from_secs(120), handle.wait_until_ready()).await;
    ready.expect("no timeout").expect("ready");
}

#[tokio::test(start_paused = true)]
async fn follow_confirms_the_drain_of_an_executor_that_never_connected() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, Config::default(), &[("a", 1)]);
    let (mut autoscaler, id) = (Autoscaler::new(1), ExecutorId::new(1, 1));
    wait(10).await;
    fleet.handle.release([id]).expect("released");
    for _ in 0..60 {
        let needed = Default::default();
        let followed = autoscaler.follow(&fleet.handle, "a", Default::default(), &needed);
        followed.await.expect("the fleet runs");
        wait(1).await;
    }
    assert!(cluster.world(|world| world.pod(&pod(id)).is_none()));
}

#[tokio::test(start_paused = true)]
async fn long_running_tasks_correct_the_estimate_of_short_ones() {
    for short_tasks in [1, 300] {
        let engine = Engine::new(&[("a", 0)], |_, _| Program::Slots(1));
        let autoscaler = Autoscaler::new(1).at_most(10);
        (engine.workers).autoscale("a", autoscaler.start_up(Duration::from_secs(30)));
        for _ in 0..short_tasks {
            run(&engine.workers).await;
        }
        let _tasks = [(); 10].map(|()| spawn(&engine.workers, Job::Work(3600)));
        wait(2).await;
        assert_eq!(engine.pods(), 1);
        wait(900).await;
        assert!(engine.pods() >= 9, "{}", engine.pods());
    }
}

#[tokio::test(start_paused = true)]
async fn two_autoscalers_count_each_task_once() {
    for (a, b, expected) in [
        (Autoscaler::new(1), Autoscaler::new(1), [6, 0]),
        (Autoscaler::new(1).at_most(2), Autoscaler::new(1), [2, 4]),
        (Autoscaler::new(1), Autoscaler::new(1).at_least(2), [4, 2]),
    ] {
        let engine = Engine::new(&[("a", 0), ("b", 0)], |_, _| Program::Slots(1));
        engine.workers.autoscale("a", a);
        engine.workers.autoscale("b", b);
        let _tasks = [(); 6].map(|()| spawn(&engine.workers, Job::Work(600)));
        for seconds in [1, 300] {
            wait(seconds).await;
            let groups = engine.fleet.handle.fleet_status().await.groups;
            assert_eq!(["a", "b"].map(|name| groups[name].desired), expected);
            assert_eq!(engine.pods(), 6);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn another_autoscaler_takes_over_from_a_group_that_gets_no_executors() {
    for broken in [Program::Exits, Program::NeverConnects] {
        let engine = Engine::new(&[("a", 0), ("b", 0)], with_broken_a(broken));
        engine.workers.autoscale("a", Autoscaler::new(1));
        engine.workers.autoscale("b", Autoscaler::new(1));
        for limit in [90, 30] {
            let begin = Instant::now();
            run(&engine.workers).await;
            assert!(begin.elapsed().as_secs() < limit, "{:?}", begin.elapsed());
            wait(600).await;
        }
    }
}
