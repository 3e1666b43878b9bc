//! A failure costs only the task, the connection or the executor that has caused it.

use super::*;
use evenkeel::{Autoscaler, RequestError, TaskErrorKind};
use std::{
    collections::BTreeSet,
    io,
    sync::{
        Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};
use tokio::time::Instant;

#[tokio::test(start_paused = true)]
async fn neighbors_of_a_crashing_task_succeed() {
    for program in [Program::Slots(4), Program::Shared(4)] {
        for (executors, attempts) in [(8, 5), (1, 5), (1, 1), (2, 2)] {
            let engine = Engine::ready(executors, program).await;
            let workers = engine.workers.max_attempts(attempts);
            let culprit = spawn(&workers, Job::Crash(2));
            let neighbors = [(); 3].map(|()| spawn(&workers, Job::Work(20)));
            for neighbor in neighbors {
                result(neighbor).await.expect("a result");
            }
            let error = result(culprit).await.expect_err("it always crashes");
            assert_eq!(error.kind, TaskErrorKind::AttemptsExhausted);
            assert_eq!(error.attempts.len(), attempts + 1);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn sound_tasks_succeed_among_many_crashing_ones() {
    let engine = Engine::ready(20, Program::Slots(4)).await;
    let job = |n| [Job::Work(20), Job::Crash(2), Job::Work(5)][n % 3];
    let workers = engine.workers.max_attempts(2);
    let tasks = Vec::from_iter((0..30).map(|n| spawn(&workers, job(n))));
    for (n, task) in tasks.into_iter().enumerate() {
        assert_eq!(result(task).await.is_ok(), matches!(job(n), Job::Work(_)));
    }
}

#[tokio::test(start_paused = true)]
async fn autoscaler_gives_each_suspect_an_executor() {
    let engine = Engine::new(&[("a", 0)], |_, _| Program::Slots(4));
    engine.workers.autoscale("a", Autoscaler::new(4).at_most(9));
    let _culprit = spawn(&engine.workers, Job::Crash(2));
    let neighbors = [(); 3].map(|()| spawn(&engine.workers, Job::Work(600)));
    let (begin, mut used) = (Instant::now(), BTreeSet::new());
    for neighbor in neighbors {
        used.insert(result(neighbor).await.expect("a result"));
    }
    assert_eq!(used.len(), 3);
    assert!(begin.elapsed().as_secs() < 700, "{:?}", begin.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_steady_load_does_not_starve_a_task_that_must_run_alone() {
    let engine = Engine::ready(1, Program::Slots(3)).await;
    for seconds in [5, 7, 11] {
        let workers = engine.workers.clone();
        tokio::spawn(
            async move { while result(spawn(&workers, Job::Work(seconds))).await.is_ok() {} },
        );
    }
    let error = result(spawn(&engine.workers, Job::Crash(1))).await;
    // Up to two crashes among other tasks don't count.
    let attempts = error.expect_err("it always crashes").attempts.len();
    assert!((5..=7).contains(&attempts), "{attempts}");
}

#[tokio::test(start_paused = true)]
async fn twenty_disruptions_use_up_no_attempt() {
    for (disruptions, succeeds) in [(20, true), (21, false)] {
        let engine = Engine::ready(1, Program::Slots(1)).await;
        let (started, mut starts) = mpsc::unbounded_channel();
        let task = engine.workers.max_attempts(1).run(async move |client| {
            started.send(client.id)?;
            client.call(Job::Work(600)).await
        });
        let task = tokio::spawn(task);
        for n in 0..disruptions {
            let id = starts.recv().await.expect("the task runs again");
            wait(1).await;
            match n % 2 {
                0 => engine.evict(id),
                _ => engine.delete(id),
            }
        }
        assert_eq!(result(task).await.is_ok(), succeeds);
    }
}

#[tokio::test(start_paused = true)]
async fn a_timeout_is_excused_when_the_node_turns_out_to_be_lost() {
    let engine = Engine::ready(1, Program::Slots(1)).await;
    let first = ExecutorId::new(1, 1);
    let task = engine.workers.max_attempts(1).run(async |client| {
        if client.id == first {
            engine.cluster.world(|world| {
                let node = world
                    .pod(&pod(first))
                    .and_then(|it| it.spec.node_name.clone());
                assert!(world.silence_node(&node.expect("the pod has a node")));
            });
            // A real executor on that node could not reconnect.
            client.call(Job::Crash(0)).await?;
        }
        client.call(Job::Work(1)).await
    });
    assert_ne!(task.await.expect("a result"), first);
}

#[tokio::test(start_paused = true)]
async fn one_reset_of_all_connections_costs_one_attempt_and_no_executor() {
    for tasks in [1, 2, 8, 20] {
        let mut engine = Engine::ready(1, Program::Slots(8)).await;
        let (workers, begin) = (engine.workers.max_attempts(2), Instant::now());
        let running = Vec::from_iter((0..tasks).map(|_| spawn(&workers, Job::Work(10))));
        wait(3).await;
        engine.reset.notify_waiters();
        for task in running {
            result(task).await.expect("a result");
        }
        // The tasks are no suspects any more, so they share the executor again.
        assert!(begin.elapsed().as_secs() < 8 + 10 * u64::div_ceil(tasks, 8));
        wait(60).await;
        assert_eq!(engine.losses(), []);
    }
}

#[tokio::test(start_paused = true)]
async fn a_request_error_is_retried_and_spares_the_executor() {
    for program in [Program::Slots(1), Program::Shared(1)] {
        let mut engine = Engine::ready(1, program).await;
        let (first, begin) = (&Mutex::new(None), Instant::now());
        let task = engine.workers.run(async |client| {
            let mut first = first.lock().expect("no panic");
            let first = first.get_or_insert_with(|| client.requests.clone());
            assert!(first.same_channel(&client.requests));
            Err::<(), _>(io::Error::other(RequestError::new("overloaded")))
        });
        let error = task.await.expect_err("every request fails");
        assert!(error.to_string().ends_with("5 on executor 1-1: overloaded"));
        assert_eq!(begin.elapsed().as_secs(), 2 + 4 + 8);
        run(&engine.workers).await;
        wait(60).await;
        assert_eq!(engine.losses(), []);
    }
}

#[tokio::test(start_paused = true)]
async fn a_retry_prefers_another_executor() {
    let engine = Engine::ready(2, Program::Slots(2)).await;
    let first = run(&engine.workers).await;
    let task = (engine.workers.max_attempts(2)).run(async |client| match client.id == first {
        true => Err(RequestError::new("the disk is full")),
        false => Ok(()),
    });
    task.await.expect("a result");
}

#[tokio::test(start_paused = true)]
async fn a_shared_client_is_replaced_only_if_it_keeps_failing() {
    for (errors, losses) in [(1, 0), (3, 0), (4, 1)] {
        let mut engine = Engine::ready(1, Program::Shared(4)).await;
        let calls = &AtomicUsize::new(0);
        let task = (engine.workers).run(async |_| match calls.fetch_add(1, Ordering::Relaxed) {
            earlier if earlier < errors => Err("unavailable"),
            _ => Ok(()),
        });
        task.await.expect("a result");
        wait(60).await;
        assert_eq!(engine.losses().len(), losses);
    }
}

#[tokio::test(start_paused = true)]
async fn a_crashing_task_is_one_failure_of_the_fleet() {
    for max_failures in [None, Some(1)] {
        let mut config = Config::default();
        config.failing.max_failures = max_failures;
        let program = |_: &str, _: &str| Program::Slots(1);
        let mut engine = Engine::on(healthy_cluster(), config, &[("a", 0)], program);
        engine.workers.autoscale("a", Autoscaler::new(1).at_most(4));
        let error = result(spawn(&engine.workers, Job::Crash(8))).await;
        assert_eq!(error.expect_err("it always crashes").attempts.len(), 5);
        run(&engine.workers).await;
        let is_alarm = |it: &Notice| matches!(it, Notice::Halted | Notice::Backoff { .. });
        assert!(!engine.notices().iter().any(is_alarm));
    }
}

#[tokio::test(start_paused = true)]
async fn a_sound_task_runs_after_many_crashing_ones() {
    let engine = Engine::new(&[("a", 1)], |_, _| Program::Slots(1));
    for _ in 0..8 {
        let crashed = result(spawn(&engine.workers, Job::Crash(5))).await;
        crashed.expect_err("it always crashes");
    }
    wait(1).await;
    run(&engine.workers).await;
}

#[tokio::test(start_paused = true)]
async fn a_fleet_that_has_completed_a_task_does_not_halt() {
    let mut engine = Engine::new(&[("a", 1)], |_, _| Program::Slots(1));
    run(&engine.workers).await;
    for _ in 0..6 {
        let error = result(spawn(&engine.workers, Job::Crash(5))).await;
        let error = error.expect_err("it always crashes");
        assert_eq!(error.kind, TaskErrorKind::AttemptsExhausted);
    }
    assert!(!engine.notices().contains(&Notice::Halted));
}

#[tokio::test(start_paused = true)]
async fn a_program_that_crashes_on_every_task_still_halts_the_fleet() {
    let mut engine = Engine::new(&[("a", 2)], |_, _| Program::Slots(2));
    let begin = Instant::now();
    for task in [(); 200].map(|()| spawn(&engine.workers, Job::Crash(0))) {
        result(task).await.expect_err("it always crashes");
    }
    assert!(begin.elapsed().as_secs() < 600, "{:?}", begin.elapsed());
    assert!(engine.notices().contains(&Notice::Halted));
}
