//! Small stories told input by input, where a rule turns on one of them.

use crate::harness::{
    FIRST_EXECUTOR, Harness, count_creates, desired_groups, done, enable_claims, lease_held,
    lease_held_with, pod,
};
use evenkeel_core::{
    Config, ExecutorId, Input, Output, Revision, Span, Time,
    config::{EngineMode, Fallback},
    input::{
        BackoffMemory, ClaimView, EngineReport, Failure, LeaseNews, Memory, Outcome, Phase,
        PodView, Refusal, Shutdown, WatchEvent,
    },
    output::{Action, LeaseWish, Notice},
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// FAIL-3: a server that has just started refuses all but administrators: no failure, and the same id later.
#[test]
fn not_permitted_create_holds_group_without_failure() {
    let mut harness = Harness::start(1, Vec::new());
    harness.take_outputs();
    let message = "pods is forbidden: User x cannot create resource pods";
    harness.respond_to(1, Outcome::Refused(Refusal::NotPermitted(message.into())));
    let status = harness.controller.status().clone();
    assert!(status.groups["a"].unmet.contains_key(&Unmet::NotPermitted));
    assert!(
        status
            .findings
            .iter()
            .any(|finding| matches!(finding, Finding::Refused { .. }))
    );
    assert_eq!(
        (harness.lost(), count_creates(&harness.take_outputs())),
        (vec![], 0)
    );
    harness.advance(9_999);
    assert_eq!(count_creates(&harness.take_outputs()), 0);
    harness.advance(1);
    assert_eq!(count_creates(&harness.outputs), 1);
    harness.respond(done(20, Some("u-1")));
    assert!(harness.controller.status().findings.is_empty());
    assert_eq!(harness.controller.status().groups["a"].failures, 0);
}

/// FAIL-3: it is held in the same way, but nobody can grant anything.
#[test]
fn server_side_403_raises_no_permission_finding() {
    for message in Refusal::IN_TROUBLE {
        let mut harness = Harness::start(1, Vec::new());
        harness.respond_to(1, Outcome::Refused(Refusal::NotPermitted(message.into())));
        let status = harness.controller.status();
        assert!(status.groups["a"].unmet.contains_key(&Unmet::NotPermitted));
        assert!(status.findings.is_empty(), "{message}");
    }
}

/// What is found again is the same set, not an equal one: whether there is news costs what has changed.
#[test]
fn repeated_finding_changes_nothing() {
    let mut harness = Harness::start(0, Vec::new());
    harness.respond_to(99, done(0, None));
    let found = harness.controller.status().findings.clone();
    let raised = Output::Notice(Notice::Raised(Finding::StrayAnswer));
    assert!(harness.take_outputs().contains(&raised));
    harness.respond_to(99, done(0, None));
    assert!(harness.controller.status().findings.ptr_eq(&found));
    assert!(!harness.take_outputs().contains(&raised));
}

const OLD: ExecutorId = ExecutorId::new(1, 1);

fn claim(name: &str, bytes: u64, deleting: bool) -> ClaimView {
    ClaimView {
        name: name.into(),
        revision: Revision::new(20).expect("not 0"),
        group: "a".into(),
        class: None,
        bytes,
        age_ms: 0,
        deleting,
    }
}

/// The names of the claims that are to be made, in order; then those to be deleted.
fn claim_actions(outputs: &[Output]) -> [Vec<&str>; 2] {
    let mut names = [Vec::new(), Vec::new()];
    for output in outputs {
        match output {
            Output::Execute {
                action: Action::CreateClaim { name, .. },
                ..
            } => names[0].push(&**name),
            Output::Execute {
                action: Action::DeleteClaim { name },
                ..
            } => names[1].push(&**name),
            _ => {}
        }
    }
    names
}

#[test]
fn forbidden_claim_delete_is_a_finding_until_it_succeeds() {
    let mut harness = Harness::with_config(enable_claims, 1, Vec::new());
    harness.respond(done(0, None));
    harness.respond(done(0, None));
    harness.outputs.clear();
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Delete));
    harness.respond(Outcome::Absent);
    assert_eq!(claim_actions(&harness.outputs)[1], ["demo-claim-2-1"]);
    let refused = Finding::Refused {
        verb: "delete claim".into(),
        why: Failure::Forbidden,
    };
    let has_notice = |outputs: &[Output], notice: Notice| outputs.contains(&Output::Notice(notice));
    harness.respond(Outcome::Refused(Refusal::Forbidden("no".into())));
    assert!(has_notice(
        &harness.outputs,
        Notice::Raised(refused.clone())
    ));
    harness.advance(1000);
    harness.respond(done(0, None));
    assert!(has_notice(&harness.outputs, Notice::Cleared(refused)));
}

/// CLAIM, LIVE-4: claims are held for a while after their deletion was decided. The next listing shows them so, and the
/// end waited for one that does not.
#[test]
fn shutdown_does_not_wait_for_terminating_claims() {
    let mut harness = Harness::with_config(enable_claims, 1, Vec::new());
    harness.respond(done(0, None));
    harness.respond(done(0, None));
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Delete));
    harness.respond(Outcome::Absent);
    harness.advance(1);
    harness.respond(done(0, None));
    assert_eq!(claim_actions(&harness.outputs)[1], ["demo-claim-2-1"]);
    harness
        .outputs
        .retain(|output| matches!(output, Output::List { .. }));
    let deleting = claim("demo-claim-2-1", 10, true);
    harness.list_with(21, Vec::new(), vec![deleting]);
    assert!(harness.outputs.contains(&Output::Lease(LeaseWish::Remove)));
}

/// CLAIM: a listing that was asked for before they were used shows none: that says nothing.
#[test]
fn enabling_claims_restarts_pending_list() {
    let mut harness = Harness::start(0, Vec::new());
    harness.send(Input::Relist);
    let lists = |harness: &Harness| {
        let lists = harness.outputs.iter().filter_map(|output| match output {
            Output::List { claims, .. } => Some(*claims),
            _ => None,
        });
        lists.collect::<Vec<_>>()
    };
    assert_eq!(lists(&harness), [false, false]);
    harness.reconfigure(enable_claims);
    assert_eq!(lists(&harness), [false, false, true]);
}

/// CLAIM: no pod can start with one whose volume is gone.
#[test]
fn lost_claim_is_deleted_and_not_reused() {
    let mut harness = Harness::with_config(enable_claims, 0, Vec::new());
    harness.send(Input::Relist);
    let lost = claim("demo-claim-1-1", 0, false);
    harness.list_with(21, Vec::new(), vec![lost]);
    assert_eq!(claim_actions(&harness.outputs)[1], ["demo-claim-1-1"]);
    harness.take_outputs();
    harness.change_desired(|change| change.groups = desired_groups(1, 1));
    assert_eq!(
        claim_actions(&harness.outputs)[0],
        ["demo-claim-2-1"],
        "a new one"
    );
}

/// SEE-2: what a repeated create finds under its name may be newer than what the watch has shown of it.
#[test]
fn response_newer_than_watch_is_applied() {
    let mut harness = Harness::start(1, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Pending));
    let found = PodView {
        deleting: Some(30),
        ..pod(FIRST_EXECUTOR, 15, Phase::Running)
    };
    harness.take_outputs();
    harness.respond_to(1, Outcome::Exists(Some(Box::new(found))));
    assert_eq!(
        count_creates(&harness.take_outputs()),
        1,
        "another takes its place"
    );
    harness.observe(pod(FIRST_EXECUTOR, 13, Phase::Running));
    assert!(
        harness.take_outputs().is_empty(),
        "an older view changes nothing"
    );
}

/// Knobs that change while the fleet runs hold for those who are there; not those by which they were taken in.
#[test]
fn config_change_applies_to_existing_executors() {
    let with_register_timeout = |config: &mut Config| {
        config.growing.register_timeout = Some(Span::seconds(90));
    };
    let mut harness =
        Harness::with_config(with_register_timeout, 1, vec![pod(OLD, 5, Phase::Running)]);
    harness.advance(60_000);
    assert_eq!(harness.deletes(), [], "it has 90 seconds to register");
    let before = harness.controller.config().clone();
    harness.reconfigure(|config| {
        config.growing.register_timeout = Some(Span::seconds(61));
        (config.engine, config.seed) = (EngineMode::None, 77);
    });
    assert_eq!(harness.deletes(), []);
    harness.advance(1000);
    assert_eq!(harness.deletes().len(), 1);
    let now = harness.controller.config();
    assert_eq!((now.engine, now.seed), (before.engine, before.seed));
}

/// A pod that waits for a node.
fn unscheduled_pod(id: ExecutorId, template: u64, revision: u64) -> PodView {
    let mut view = pod(id, revision, Phase::Pending);
    (view.node, view.labels.template) = (None, Some(template));
    view
}

/// The templates of all that was made.
fn created_templates(harness: &Harness) -> Vec<u64> {
    let templates = harness.outputs.iter().filter_map(|output| match output {
        Output::Execute {
            action: Action::Create { template, .. },
            ..
        } => Some(*template),
        _ => None,
    });
    templates.collect()
}

/// NEXT: a template that nobody has tried is not passed over, whatever became of the one before it.
#[test]
fn a_corrected_template_is_tried() {
    let fallback = |template| {
        let after = Span::seconds(40);
        move |config: &mut Config| {
            config.other_groups.fallbacks = vec![Fallback { template, after }];
        }
    };
    let mut harness = Harness::with_config(fallback(1000), 1, vec![unscheduled_pod(OLD, 7, 5)]);
    harness.advance(40_000);
    harness.respond(done(11, None));
    harness.send(Input::Watched {
        request: harness.watch,
        event: WatchEvent::Left(unscheduled_pod(OLD, 7, 12)),
    });
    assert_eq!(created_templates(&harness), [1000]);
    harness.respond_to_latest_create(done(15, Some("u-1")));
    let mut running = pod(FIRST_EXECUTOR, 16, Phase::Running);
    running.labels.template = Some(1000);
    harness.observe(running);
    harness.send(Input::Engine(EngineReport::Registered(FIRST_EXECUTOR)));
    harness.advance(600_000);
    harness.take_outputs();
    // Its fallback is made from it, and is another as well.
    let mut config = harness.controller.config().clone();
    fallback(1001)(&mut config);
    harness.controller.reconfigure(config);
    harness.change_desired(|change| change.groups = desired_groups(1, 8));
    assert_eq!(created_templates(&harness), [8]);
}

/// SHRINK-4: an engine may have a group for each of its jobs.
#[test]
fn removed_group_retains_only_its_name() {
    let early_backoff = |config: &mut Config| config.failing.backoff_after = 1;
    let mut harness = Harness::with_config(early_backoff, 1, Vec::new());
    harness.respond(done(11, Some("u-1")));
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Failed));
    harness.change_desired(|change| change.remove = ["a".into()].into());
    harness.send(Input::Watched {
        request: harness.watch,
        event: WatchEvent::Left(pod(FIRST_EXECUTOR, 13, Phase::Failed)),
    });
    assert!(harness.controller.memory().backoffs.contains_key("a"));
    harness.take_outputs();
    harness.advance(3_600_000);
    harness.advance(1);
    let backoff_ended = Notice::Backoff {
        group: "a".into(),
        until: None,
    };
    assert!(harness.outputs.contains(&Output::Notice(backoff_ended)));
    assert_eq!(harness.controller.memory(), Memory::default());
    let snapshot = serde_json::to_value(harness.controller.snapshot()).expect("it is data");
    assert_eq!(snapshot["groups"], serde_json::json!({}));
    harness.observe(pod(ExecutorId::new(1, 9), 20, Phase::Running));
    assert!(harness.controller.status().findings.is_empty());
}

/// CLAIM: a driver began without claims, and adopted who has one.
#[test]
fn claim_in_use_is_not_reassigned() {
    let mut pod_with_claim = pod(OLD, 5, Phase::Running);
    pod_with_claim.claims = vec!["demo-claim-1-1".into()];
    let mut harness = Harness::start(1, vec![pod_with_claim.clone()]);
    harness.reconfigure(enable_claims);
    harness.list_with(
        21,
        vec![pod_with_claim],
        vec![claim("demo-claim-1-1", 10, false)],
    );
    harness.take_outputs();
    harness.set_target(2);
    assert_eq!(
        claim_actions(&harness.outputs)[0],
        ["demo-claim-2-1"],
        "a new one"
    );
}

/// NEXT: it has no place among the group's templates any more, and nobody replaces it for that.
#[test]
fn unscheduled_outdated_executor_is_replaced_and_ends_its_probe() {
    let fallback = |config: &mut Config| {
        let (template, after) = (1000, Span::seconds(40));
        config.other_groups.fallbacks = vec![Fallback { template, after }];
        config.other_groups.roll.on_change = false;
    };
    let mut harness = Harness::with_config(fallback, 1, vec![unscheduled_pod(OLD, 7, 5)]);
    let mut last = OLD;
    // Passed over; tried again, since the fallback has no node either; that fails, for a template that is no more.
    for (round, template) in [(1, 1000), (2, 7), (3, 1000), (4, 8)] {
        if round == 3 {
            harness.change_desired(|change| change.groups = desired_groups(1, 8));
        }
        harness.take_outputs();
        let (mut waited, revision) = (0, 10 * round);
        while harness.deletes().is_empty() {
            harness.advance(1000);
            waited += 1;
            assert!(waited <= 120, "{last} waits for ever");
        }
        harness.respond(done(revision + 1, None));
        harness.send(Input::Watched {
            request: harness.watch,
            event: WatchEvent::Left(unscheduled_pod(last, 7, revision + 2)),
        });
        assert_eq!(created_templates(&harness), [template], "after {last}");
        last = ExecutorId::new(2, u32::try_from(round).expect("few"));
        harness.respond_to_latest_create(done(revision + 5, Some("u-1")));
        harness.observe(unscheduled_pod(last, template, revision + 5));
    }
}

/// END-3, SHRINK-2: of a registered one that drains and is missing too, only the first deadline was seen to.
#[test]
fn simultaneous_deadlines_are_both_handled() {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond(Outcome::Unclear(Failure::TimedOut));
    harness.send(Input::Engine(EngineReport::Registered(FIRST_EXECUTOR)));
    harness.change_desired(|change| change.release = [FIRST_EXECUTOR].into());
    harness.advance(400_000);
    assert_eq!(harness.deletes().len(), 1);
}

/// LIVE-2: what another driver wrote down while it led was taken for what this one had known before.
#[test]
fn reacquiring_lease_restores_latest_checkpoint() {
    let track_usage = |config: &mut Config| config.costs.max_time = Some(Span::seconds(3600));
    let mut harness = Harness::with_config(track_usage, 2, vec![pod(OLD, 5, Phase::Running)]);
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.advance(60_000);
    harness.observe(pod(FIRST_EXECUTOR, 13, Phase::Failed));
    let own = harness.controller.memory();
    assert_eq!(
        (own.failures.len(), own.groups["a"].usage.used),
        (1, 120_000)
    );
    let reacquire = |harness: &mut Harness, incarnation, memory: &Memory| {
        harness.send(Input::Lease(LeaseNews::Lost));
        harness.take_outputs();
        harness.send(lease_held_with(incarnation, memory.clone()));
        harness.controller.memory()
    };
    // Nobody else has led since, or somebody who has written nothing.
    for incarnation in [3, 5] {
        assert_eq!(
            reacquire(&mut harness, incarnation, &Memory::default()),
            own
        );
    }
    // The other one has counted more, has seen more failures, and made too many attempts at a start.
    let backoff = BackoffMemory {
        since: 1000,
        probes: 3,
        probe: None,
    };
    let mut other_checkpoint = Memory {
        failures: vec![("a".into(), 3000), ("a".into(), 2000)],
        halted: true,
        backoffs: BTreeMap::from([("a".into(), backoff)]),
        counted: Some(10_000),
        ..own.clone()
    };
    let used = |memory: &mut Memory, used| {
        let group = memory.groups.get_mut("a").expect("it has counted");
        group.usage.used = used;
    };
    used(&mut other_checkpoint, 500_000);
    let known = reacquire(&mut harness, 7, &other_checkpoint);
    // One still runs, and has done so since that was written down.
    used(&mut other_checkpoint, 510_000);
    other_checkpoint.counted = Some(0);
    assert_eq!(known, other_checkpoint);
    assert!(harness.outputs.contains(&Output::Notice(Notice::Halted)));
    // Somebody has lifted the halt meanwhile.
    let resumed = reacquire(&mut harness, 9, &Memory::default());
    assert!(!resumed.halted && resumed.failures.is_empty() && resumed.backoffs.is_empty());
}

/// FAIL-2: nothing else happened to that executor, and its group made nobody for as long.
#[test]
fn healthy_probe_ends_restored_backoff() {
    let mut harness = Harness::with_config(|_| (), 1, vec![pod(OLD, 5, Phase::Running)]);
    harness.send(Input::Engine(EngineReport::Registered(OLD)));
    harness.advance(20_000);
    harness.send(Input::Lease(LeaseNews::Lost));
    let probed_by = |probe| BackoffMemory {
        since: 1000,
        probes: 1,
        probe: Some(probe),
    };
    harness.change_desired(|change| {
        let mut both = desired_groups(1, 7);
        both.insert("b".into(), both["a"].clone());
        change.groups = both;
    });
    let backoffs =
        [("a", OLD), ("b", FIRST_EXECUTOR)].map(|(group, id)| (group.into(), probed_by(id)));
    let memory = Memory {
        backoffs: backoffs.into(),
        ..Memory::default()
    };
    harness.send(lease_held_with(4, memory));
    let backoffs = harness.controller.memory().backoffs;
    assert_eq!(backoffs.into_keys().collect::<Vec<_>>(), ["b".into()]);
}

/// SEE-4: without a lease to renew, nothing else would wake it.
#[test]
fn failed_initial_list_is_retried() {
    let mut harness = Harness::before_lease(|_| (), 1);
    harness.send(lease_held(1));
    harness.respond_to_list(Err(Failure::Server(500)));
    let wake = harness.controller.wake_at().map(|(at, _)| at);
    assert_eq!(wake, Some(Time(1000)));
}

/// LIVE-4: it ended at once, and what an earlier incarnation had made was left behind.
#[test]
fn shutdown_waits_for_the_lease() {
    let mut harness = Harness::before_lease(|_| (), 1);
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Delete));
    harness.send(Input::Lease(LeaseNews::Failed(Failure::TimedOut)));
    assert!(!harness.outputs.contains(&Output::Finished));
    harness.send(lease_held(2));
    harness.list(10, vec![pod(OLD, 5, Phase::Running)]);
    assert_eq!(harness.deletes().len(), 1);
}

/// The next incarnation, and the age of a failure, were beyond what can be counted.
#[test]
fn maximum_incarnation_and_time_do_not_panic() {
    let mut harness = Harness::before_lease(|_| (), 1);
    let memory = Memory {
        failures: vec![("a".into(), 5)],
        ..Memory::default()
    };
    for _ in 0..2 {
        harness.send(lease_held_with(u32::MAX, memory.clone()));
    }
    harness.now = Time::NEVER;
    harness.send(Input::Wake);
}
