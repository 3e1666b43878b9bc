//! The verdict, the effects of requests and the reports of cut tasks, for fleets on the fake cluster.

use crate::{
    on_fake::{at_target, healthy_cluster, no_engine, serve, shut_down, start, template},
    targets_on_fake::Driver,
};
use evenkeel::{
    Event, Fleet, Notice, Running,
    core::{
        Config, ExecutorId, Span,
        config::Shrink,
        input::{Removal, Shutdown},
        output::{Cut, CutBy},
        plan::{Attention, State},
        verdict::Request,
    },
    fake::{Exit, FakeCluster, Kind, Quota, Stopping, Verb},
    status::{ConditionView, VerdictView, WaitKind},
};
use evenkeel_runtime::Internals;
use std::time::Duration;
use tokio::time::sleep;

const FIRST: ExecutorId = ExecutorId::new(1, 1);

async fn wait(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

/// Returns the fleet's verdict, after checking that it and the published status have this assessment.
async fn expect(fleet: &Running, state: State, action: Attention) -> VerdictView {
    let verdict = fleet.handle.fleet_status().await.verdict;
    assert_eq!(
        (verdict.state, verdict.action),
        (state, action),
        "{verdict:?}"
    );
    let published = fleet.handle.status().borrow().assessment;
    assert_eq!((published.state, published.action), (state, action));
    verdict
}

#[track_caller]
fn condition<'a>(verdict: &'a VerdictView, reason: &str) -> &'a ConditionView {
    let found = verdict.conditions.iter().find(|it| it.reason == reason);
    found.unwrap_or_else(|| panic!("no condition {reason}: {verdict:?}"))
}

async fn effect(fleet: &Running, request: Request) -> Result<String, String> {
    let effect = Internals(&fleet.handle).effect(request).await;
    effect.expect("the fleet is running")
}

fn scale(target: u64) -> Request {
    Request::Group {
        group: "a".into(),
        target: Some(target),
        removals: Vec::new(),
        has_spec: false,
    }
}

/// Starts a fleet with an engine, whose executors are all busy.
async fn busy_fleet(cluster: &FakeCluster, config: Config, target: u32) -> Running {
    let mut fleet = start(cluster, config, &[("a", target.into())]);
    serve(&mut fleet, 20).await;
    for sequence in 1..=target {
        let busy = fleet.handle.busy(ExecutorId::new(1, sequence));
        busy.expect("the fleet is running");
    }
    expect(&fleet, State::Healthy, Attention::None).await;
    fleet
}

/// Makes the executors with these sequence numbers exit soon after their start.
fn plan_crashes(cluster: &FakeCluster, sequences: impl Iterator<Item = u32>, output: &str) {
    for sequence in sequences {
        let exit = Exit {
            message: Some(output.to_owned()),
            ..Exit::with_code(3)
        };
        let pod = ExecutorId::new(1, sequence).pod_name("demo");
        cluster.world(|world| world.plan_exit(&pod, Span(500), exit));
    }
}

/// Returns the first `lost` notice of the next 10 minutes, with the deadline that has cut its task.
async fn next_loss(fleet: &mut Running) -> (String, Option<Cut>) {
    wait(600).await;
    let mut events = std::iter::from_fn(|| fleet.events.try_recv());
    let loss = events.find_map(|event| match &event {
        Event::Notice(Notice::Lost { evidence, .. }) => Some((event.to_string(), evidence.cut)),
        _ => None,
    });
    loss.expect("an executor is lost")
}

#[tokio::test(start_paused = true)]
async fn released_rolled_or_excess_busy_executor_is_a_wait_without_a_limit() {
    for (request, reason) in [
        ("release", "waiting_for_tasks"),
        ("roll", "waiting_for_tasks"),
        ("scale", "excess"),
    ] {
        let mut config = evenkeel::defaults::config();
        let timeout = Span::seconds(60);
        config.other_groups.shrink = Shrink::Idle { timeout };
        let mut fleet = busy_fleet(&healthy_cluster(), config, 1).await;
        let is_accepted = match request {
            "release" => fleet.handle.release([FIRST]).is_ok(),
            "roll" => fleet.handle.roll("a").is_ok(),
            _ => fleet.handle.scale("a", 0).is_ok(),
        };
        assert!(is_accepted);
        wait(20).await;
        while let Some(event) = fleet.events.try_recv() {
            if let Event::Notice(Notice::Started { executor, .. }) = event {
                fleet.handle.registered(executor).expect("running");
            }
        }
        wait(3600).await;
        let verdict = expect(&fleet, State::Waiting, Attention::Advised).await;
        let first = &verdict.conditions[0];
        assert_eq!(
            (&*first.reason, first.wait),
            (reason, Some(WaitKind::Unlimited))
        );
        let group = fleet.handle.fleet_status().await.groups["a"]
            .verdict
            .clone();
        assert_eq!(group, Some(verdict));
    }
}

#[tokio::test(start_paused = true)]
async fn drain_shows_its_deadline_and_reports_the_task_that_it_cuts() {
    let mut config = evenkeel::defaults::config();
    config.shrinking.drain_timeout = Span::seconds(120);
    let mut fleet = busy_fleet(&healthy_cluster(), config, 1).await;
    let deadline = fleet.handle.now().after(Span::seconds(120));
    fleet
        .handle
        .scale_and_release("a", 0, [FIRST])
        .expect("running");
    wait(30).await;
    let verdict = expect(&fleet, State::Waiting, Attention::Advised).await;
    let tasks = condition(&verdict, "waiting_for_tasks");
    assert_eq!(
        (tasks.wait, tasks.until),
        (Some(WaitKind::Deadline), Some(deadline))
    );
    let (line, cut) = next_loss(&mut fleet).await;
    assert_eq!(cut.map(|it| it.deadline), Some(CutBy::DrainTimeout));
    assert!(line.contains("cut by drain_timeout after 2m00s"), "{line}");
}

#[tokio::test(start_paused = true)]
async fn only_an_executor_that_outlasts_its_grace_period_is_reported_as_cut() {
    for (stopping, deadline) in [
        (Stopping::Never, Some(CutBy::GracePeriod)),
        (Stopping::WholeGrace, None),
    ] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.set_stopping(stopping));
        let mut fleet = start(&cluster, no_engine(), &[("a", 1)]);
        at_target(&fleet).await;
        for removal in [Removal::Kill, Removal::Release] {
            assert_eq!(
                effect(&fleet, Request::Remove(FIRST, removal))
                    .await
                    .as_deref(),
                Ok(
                    "Executor 1-1 is deleted without a drain, and may run until its grace period \
                    ends. It is replaced."
                )
            );
        }
        fleet.handle.scale("a", 0).expect("running");
        wait(5).await;
        let verdict = expect(&fleet, State::Progressing, Attention::None).await;
        assert_eq!(
            condition(&verdict, "terminating").wait,
            Some(WaitKind::Deadline)
        );
        let (line, cut) = next_loss(&mut fleet).await;
        assert_eq!(cut.map(|it| it.deadline), deadline, "{line}");
        assert_eq!(
            line.contains("grace period of 30s"),
            deadline.is_some(),
            "{line}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn rollout_whose_executors_crash_is_failing_also_during_its_probes() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    at_target(&fleet).await;
    let output = format!("{}\nno such table", "a long log\n".repeat(200));
    plan_crashes(&cluster, 4..40, &output);
    fleet.handle.roll("a").expect("running");
    wait(30).await;
    for _ in 0..200 {
        let verdict = expect(&fleet, State::Failing, Attention::Required).await;
        assert!(!fleet.handle.status().borrow().at_target);
        assert_eq!(verdict.conditions[0].reason, "backing_off");
        assert!(verdict.summary.contains("3 are outdated"), "{verdict:?}");
        let output = verdict.last_failure.and_then(|it| it.output);
        assert!(output.is_some_and(|it| it.ends_with("\nno such table")));
        sleep(Duration::from_millis(400)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn surge_is_counted_separately_and_its_executor_is_replaced() {
    let fleet = start(&healthy_cluster(), no_engine(), &[("a", 4)]);
    at_target(&fleet).await;
    fleet.handle.roll("a").expect("running");
    let surge = fleet.handle.wait_until(|it| it.groups["a"].serving == 5);
    surge.await.expect("running");
    let verdict = expect(&fleet, State::Progressing, Attention::None).await;
    assert_eq!(
        verdict.summary,
        "4 of 4 executors are ready; 1 more is above the target; 4 are outdated"
    );
    let kill = Request::Remove(ExecutorId::new(1, 5), Removal::Kill);
    let effect = effect(&fleet, kill).await.expect("accepted");
    assert!(effect.ends_with("It is replaced."), "{effect}");
}

#[tokio::test(start_paused = true)]
async fn fleet_at_its_target_is_blocked_once_its_budget_is_used_up() {
    let mut config = no_engine();
    config.costs.max_time = Some(Span::seconds(120));
    let fleet = start(&healthy_cluster(), config, &[("a", 2)]);
    wait(5).await;
    expect(&fleet, State::WarmingUp, Attention::None).await;
    wait(120).await;
    let verdict = expect(&fleet, State::Blocked, Attention::Required).await;
    assert_eq!(verdict.conditions[0].reason, "max_executor_hours");
    assert!(effect(&fleet, Request::Resume).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn suspension_shows_the_executors_that_still_run() {
    let fleet = busy_fleet(&healthy_cluster(), evenkeel::defaults::config(), 3).await;
    fleet.handle.suspend(true).expect("running");
    wait(60).await;
    let verdict = expect(&fleet, State::Suspended, Attention::Advised).await;
    assert_eq!(verdict.summary, "3 executors are still running");
    assert_eq!(condition(&verdict, "waiting_for_tasks").executors, 3);
}

#[tokio::test(start_paused = true)]
async fn suspension_is_visible_at_a_target_of_zero() {
    let fleet = start(&healthy_cluster(), no_engine(), &[("a", 0)]);
    at_target(&fleet).await;
    fleet.handle.suspend(true).expect("running");
    assert!(
        expect(&fleet, State::Suspended, Attention::None)
            .await
            .suspended
    );
    assert_eq!(
        effect(&fleet, scale(2)).await.as_deref(),
        Ok(
            "The target of a changes from 0 to 2. New executors have to wait, because the fleet is \
            suspended."
        )
    );
    assert!(effect(&fleet, Request::Resume).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn shutdown_is_visible_and_refuses_requests_without_an_effect() {
    let mut fleet = busy_fleet(&healthy_cluster(), evenkeel::defaults::config(), 2).await;
    fleet.handle.shutdown(Shutdown::Drain).expect("running");
    wait(60).await;
    let verdict = expect(&fleet, State::ShuttingDown, Attention::Advised).await;
    assert_eq!(verdict.shutdown, Some(Shutdown::Drain));
    assert_eq!(verdict.summary, "2 executors are still running");
    for (request, is_accepted) in [
        (scale(5), false),
        (Request::Roll("a".into()), false),
        (Request::Suspend(false), false),
        (Request::Resume, false),
        (Request::Shutdown(Shutdown::Leave), false),
        (scale(0), true),
        (Request::Remove(FIRST, Removal::Kill), true),
        (Request::Shutdown(Shutdown::Drain), true),
    ] {
        let effect = effect(&fleet, request.clone()).await;
        assert_eq!(effect.is_ok(), is_accepted, "{request:?}: {effect:?}");
    }
    shut_down(&mut fleet, Shutdown::Delete).await;
    let verdict = expect(&fleet, State::Stopped, Attention::None).await;
    assert_eq!(verdict.summary, "all executors are gone");
}

#[tokio::test(start_paused = true)]
async fn halt_keeps_its_cause_across_a_restart_and_resuming_tries_again_at_once() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    config.failing.max_failures = Some(3);
    config.failing.backoff_after = 2;
    config.failing.backoff_first = Span::seconds(200);
    plan_crashes(&cluster, 1..10, "starting\nno such table");
    let builder = Fleet::builder("demo").config(config.clone());
    let crashed = Driver::start(&cluster, builder.group("a", 4, template()));
    wait(30).await;
    expect(&crashed.fleet, State::Halted, Attention::Required).await;
    crashed.set_cut(true);

    let mut fleet = start(&cluster, config, &[("a", 4)]);
    wait(60).await;
    let verdict = expect(&fleet, State::Halted, Attention::Required).await;
    let failure = verdict.last_failure.expect("the cause");
    assert_eq!(failure.cause, "app_failed, exit code 3");
    assert_eq!(failure.output.as_deref(), Some("starting\nno such table"));
    assert_eq!(
        effect(&fleet, Request::Resume).await.as_deref(),
        Ok("The failures are forgotten, and the fleet tries again now.")
    );
    fleet.handle.resume().expect("running");
    wait(20).await;
    let verdict = expect(&fleet, State::Healthy, Attention::None).await;
    assert_eq!(verdict.last_failure, None);

    shut_down(&mut fleet, Shutdown::Leave).await;
    let summary = fleet.handle.fleet_status().await.verdict.summary;
    assert_eq!(summary, "this driver has left any executors running");
}

#[tokio::test(start_paused = true)]
async fn first_condition_and_last_failure_belong_to_the_same_group() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    config.failing.backoff_first = Span::seconds(200);
    let fleet = start(&cluster, config, &[("a", 1), ("b", 0)]);
    at_target(&fleet).await;
    plan_crashes(&cluster, 2..5, "b is broken");
    fleet.handle.scale("b", 1).expect("running");
    wait(40).await;
    let crashed = cluster.world(|world| world.kill_container("demo-exec-1-1", 9, None));
    assert!(crashed.is_ok());
    wait(1).await;
    let verdict = expect(&fleet, State::Failing, Attention::Required).await;
    let failure = verdict.last_failure.expect("the cause");
    assert_eq!(verdict.conditions[0].group.as_deref(), Some("b"));
    assert_eq!(
        (&*failure.group, failure.output.as_deref()),
        ("b", Some("b is broken"))
    );
}

#[tokio::test(start_paused = true)]
async fn quota_needs_action_and_resuming_does_not_wait_for_its_retry() {
    let cluster = healthy_cluster();
    let quota = Quota {
        name: "few".into(),
        pods: Some(1),
        ..Quota::default()
    };
    cluster.world(|world| world.set_quota(Some(quota)));
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    wait(200).await;
    let verdict = expect(&fleet, State::Blocked, Attention::Required).await;
    let quota = condition(&verdict, "quota");
    assert!(quota.details[0].contains("few"), "{verdict:?}");
    assert!(
        quota.until > Some(fleet.handle.now().after(Span::seconds(20))),
        "{verdict:?}"
    );
    cluster.world(|world| world.set_quota(None));
    fleet.handle.resume().expect("running");
    wait(20).await;
    expect(&fleet, State::Healthy, Attention::None).await;
}

#[tokio::test(start_paused = true)]
async fn missing_permission_needs_action() {
    for verb in [Verb::Create, Verb::List] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.deny(Kind::Pods, verb));
        let fleet = start(&cluster, no_engine(), &[("a", 1)]);
        wait(5).await;
        expect(&fleet, State::Blocked, Attention::Required).await;
    }
}

#[tokio::test(start_paused = true)]
async fn fleet_at_its_target_is_not_healthy_while_its_server_is_unreachable() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, no_engine(), &[("a", 1)]);
    at_target(&fleet).await;
    cluster.world(|world| world.set_reachable(false));
    wait(8).await;
    let verdict = expect(&fleet, State::Blocked, Attention::Advised).await;
    assert_eq!(verdict.conditions[0].reason, "requests_fail");
    cluster.world(|world| world.set_reachable(true));
    wait(120).await;
    expect(&fleet, State::Healthy, Attention::None).await;
}

#[tokio::test(start_paused = true)]
async fn wait_for_a_node_advises_an_action_once_it_lasts() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_scheduler(false));
    let fleet = start(&cluster, no_engine(), &[("a", 1)]);
    wait(5).await;
    expect(&fleet, State::Progressing, Attention::None).await;
    wait(40).await;
    // The metrics follow the published status, which must change without a query.
    assert_eq!(
        fleet.handle.status().borrow().assessment.state,
        State::Waiting
    );
    let verdict = expect(&fleet, State::Waiting, Attention::Advised).await;
    assert_eq!(verdict.conditions[0].wait, Some(WaitKind::Unlimited));
}

#[tokio::test(start_paused = true)]
async fn group_that_keeps_failing_is_degraded_until_it_has_been_stable() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, no_engine(), &[("a", 1)]);
    for sequence in 1..=3 {
        wait(90).await;
        let pod = ExecutorId::new(1, sequence).pod_name("demo");
        assert!(cluster.world(|it| it.kill_container(&pod, 1, None)).is_ok());
    }
    wait(30).await;
    let verdict = expect(&fleet, State::Degraded, Attention::Advised).await;
    assert_eq!(verdict.conditions[0].reason, "keeps_failing");
    wait(300).await;
    expect(&fleet, State::Healthy, Attention::None).await;
}
