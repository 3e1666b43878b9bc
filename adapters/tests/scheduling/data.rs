//! Data keeps its executor, attracts tasks, and reports its loss.

use super::*;
use evenkeel::{
    Autoscaler, GroupSpec, Shutdown, TaskErrorKind, Time,
    fake::{Exit, Quota},
};
use futures::FutureExt;
use tokio::time::Instant;

fn assert_lost(error: &TaskError, held: &Held<ExecutorId>) {
    let loss = held.lost().now_or_never().expect("the data is lost");
    assert!(
        matches!(&error.kind, TaskErrorKind::DataLost { data, executor, cause, .. }
            if (*data, *executor, cause) == (held.id(), held.executor(), &loss)),
        "{error}"
    );
}

#[tokio::test(start_paused = true)]
async fn scale_in_spares_an_executor_until_its_last_data_is_dropped() {
    let mut engine = Engine::ready(3, Program::Slots(1)).await;
    let first = hold(&engine.workers).await;
    let (second, id) = (hold(&engine.workers.on(&first)).await, *first);
    let clone = second.clone();
    assert_ne!(first.id(), second.id());
    engine.workers.autoscale("a", Autoscaler::new(1));
    for held in [first, second, clone] {
        wait(400).await;
        assert_eq!((engine.pods(), held.executor()), (1, id));
        assert!(!held.is_leaving());
    }
    wait(120).await;
    assert_eq!(engine.losses().last(), Some(&(id, Cause::Shrunk)));
    assert_eq!(engine.pods(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_rollout_waits_for_data_and_only_tasks_that_require_it_run_there() {
    let mut engine = Engine::ready(1, Program::Slots(1)).await;
    let held = hold(&engine.workers).await;
    let spec = GroupSpec::new(image("worker:2"));
    engine.fleet.handle.set_group("a", spec).expect("changed");
    assert_eq!(held.leaving().await, Time::NEVER);
    wait(700).await;
    assert_eq!((held.is_lost(), engine.losses()), (false, vec![]));
    assert_ne!(run(&engine.workers).await, *held);
    assert_ne!(run(&engine.workers.near(&held)).await, *held);
    let later = hold(&engine.workers.on(&held)).await;
    assert_eq!((*later, later.is_leaving()), (*held, true));
    let id = *held;
    drop((held, later));
    wait(60).await;
    assert_eq!(engine.losses(), [(id, Cause::Rolled)]);
}

#[tokio::test(start_paused = true)]
async fn data_that_is_left_on_a_draining_executor_keeps_it() {
    let mut engine = Engine::ready(1, Program::Slots(1)).await;
    let task = (engine.workers).run_and_hold(async |client| client.call(Job::Work(60)).await);
    let task = tokio::spawn(task);
    wait(1).await;
    let handle = &engine.fleet.handle;
    handle.release([ExecutorId::new(1, 1)]).expect("released");
    let held = result(task).await.expect("a result");
    assert!(held.is_leaving());
    wait(700).await;
    assert_eq!((held.is_lost(), engine.losses()), (false, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_leaving_executor_runs_any_task_while_it_blocks_its_replacement() {
    let engine = Engine::ready(1, Program::Slots(1)).await;
    let quota = Quota {
        pods: Some(1),
        ..Quota::default()
    };
    engine.cluster.world(|world| world.set_quota(Some(quota)));
    let held = hold(&engine.workers).await;
    engine.fleet.handle.release([*held]).expect("released");
    held.leaving().await;
    assert_eq!(run(&engine.workers.group("a")).await, *held);
    engine.cluster.world(|world| world.set_quota(None));
    wait(600).await;
    assert_ne!(run(&engine.workers).await, *held);
}

#[tokio::test(start_paused = true)]
async fn an_eviction_is_announced_with_its_deadline() {
    let engine = Engine::ready(1, Program::Slots(1)).await;
    let held = hold(&engine.workers).await;
    let begin = Instant::now();
    engine.evict(*held);
    assert!(held.leaving().await < Time::NEVER);
    assert!(begin.elapsed().as_secs() < 1);
    assert_eq!(held.lost().await, Cause::Evicted);
}

#[tokio::test(start_paused = true)]
async fn a_loss_fails_the_tasks_that_need_the_data_and_names_it() {
    let engine = Engine::ready(2, Program::Slots(1)).await;
    let (kept, lost) = tokio::join!(hold(&engine.workers), hold(&engine.workers));
    let needing = engine.workers.needing([&kept, &lost]);
    let running_there = spawn(&engine.workers.on(&lost), Job::Work(100));
    let running_elsewhere = spawn(&needing, Job::Work(100));
    let waiting_there = spawn(&engine.workers.on(&lost), Job::Work(1));
    let waiting = spawn(&needing, Job::Work(1));
    let preferring = spawn(&engine.workers.near(&lost), Job::Work(1));
    wait(1).await;
    let (exit, begin) = (Exit::out_of_memory(), Instant::now());
    let ended = (engine.cluster).world(|world| world.end_container(&pod(*lost), &exit));
    ended.expect("the pod exists");
    assert_eq!(lost.lost().await, Cause::OomKilled);
    let later = spawn(&needing, Job::Work(1));
    for task in [running_there, waiting_there, waiting, later] {
        assert_lost(&result(task).await.expect_err("the data is lost"), &lost);
    }
    assert!(begin.elapsed().as_secs() < 2);
    assert!(!kept.is_lost());
    result(preferring).await.expect("a result");
    assert_eq!(result(running_elsewhere).await.expect("a result"), *kept);
}

#[tokio::test(start_paused = true)]
async fn data_survives_a_reconnection_but_not_a_dead_client() {
    let engine = Engine::ready(1, Program::Slots(2)).await;
    let held = hold(&engine.workers).await;
    let task = spawn(&engine.workers.on(&held), Job::Work(10));
    wait(1).await;
    engine.reset.notify_waiters();
    assert_eq!(result(task).await.expect("a result"), *held);

    let engine = Engine::ready(1, Program::Shared(2)).await;
    let held = hold(&engine.workers).await;
    let task = (engine.workers.on(&held)).run(async |_| Err::<(), _>("unavailable"));
    assert_lost(&task.await.expect_err("the client is dead"), &held);
}

#[tokio::test(start_paused = true)]
async fn tasks_run_near_their_data_but_leave_no_slot_free() {
    let engine = Engine::ready(2, Program::Slots(1)).await;
    let (a, b) = tokio::join!(hold(&engine.workers), hold(&engine.workers));
    let near = |held: &Held<_>| (**held, spawn(&engine.workers.near(held), Job::Work(10)));
    for (preferred, task) in [&b, &a, &a, &a, &b, &b].map(near) {
        assert_eq!(result(task).await.expect("a result"), preferred);
    }
    let [(_, first), (_, second)] = [&b, &b].map(near);
    assert_eq!(result(first).await.expect("a result"), *b);
    assert_eq!(result(second).await.expect("a result"), *a);
}

#[tokio::test(start_paused = true)]
async fn tasks_that_require_an_executor_start_no_others() {
    let engine = Engine::new(&[("a", 0)], |_, _| Program::Slots(1));
    engine.workers.autoscale("a", Autoscaler::new(1));
    let held = hold(&engine.workers).await;
    for task in [(); 5].map(|()| spawn(&engine.workers.on(&held), Job::Work(30))) {
        assert_eq!(result(task).await.expect("a result"), *held);
        assert_eq!(engine.pods(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_waits_for_running_tasks_but_not_for_data() {
    for mode in [Shutdown::Drain, Shutdown::Delete] {
        let mut engine = Engine::ready(2, Program::Slots(1)).await;
        let (a, b) = tokio::join!(hold(&engine.workers), hold(&engine.workers));
        let task = spawn(&engine.workers.on(&a).needing([&b]), Job::Work(100));
        wait(1).await;
        engine.fleet.handle.shutdown(mode).expect("shut down");
        wait(50).await;
        assert_eq!(b.is_lost(), mode == Shutdown::Delete);
        assert_eq!(result(task).await.is_ok(), mode == Shutdown::Drain);
        let finished = timeout(Duration::from_secs(60), engine.fleet.finished()).await;
        finished.expect("no timeout").expect("a clean shutdown");
        wait(1).await;
        assert!(a.is_lost() && b.is_lost());
    }
}

#[tokio::test(start_paused = true)]
#[should_panic(expected = "the data belongs to another `Workers`")]
async fn data_of_another_fleet_is_rejected() {
    let one = Engine::ready(1, Program::Slots(1)).await;
    let other = Engine::ready(1, Program::Slots(1)).await;
    let _ = other.workers.on(&hold(&one.workers).await);
}

#[tokio::test(start_paused = true)]
async fn a_preference_does_not_override_a_requirement() {
    let engine = Engine::ready(2, Program::Slots(1)).await;
    let task = || (engine.workers).run_and_hold(async |client| client.call(Job::Work(1)).await);
    let (first, second) = tokio::try_join!(task(), task()).expect("both succeed");
    assert_ne!(first.executor(), second.executor());
    let on_first = engine.workers.on(&first).near(&second);
    assert_eq!(run(&on_first).await, first.executor());
}

#[tokio::test(start_paused = true)]
async fn a_rollout_reaches_data_in_an_idle_autoscaled_group() {
    let engine = Engine::ready(1, Program::Slots(1)).await;
    let held = hold(&engine.workers).await;
    engine.workers.autoscale("a", Autoscaler::new(1));
    wait(400).await;
    let spec = GroupSpec::new(image("worker:2"));
    engine.fleet.handle.set_group("a", spec).expect("changed");
    wait(60).await;
    assert!(held.is_leaving() && !held.is_lost());
    assert_ne!(run(&engine.workers).await, *held);
    drop(held);
    wait(400).await;
    assert_eq!(engine.pods(), 0);
}
