//! Short scenarios, driven input by input, for rules that depend on one specific input.

use crate::harness::{
    FIRST_EXECUTOR, Harness, count_creates, desired_groups, done, edited, enable_claims,
    lease_held, lease_held_with, pod,
};
use evenkeel_core::{
    Config, ExecutorId, Input, Output, Revision, Span, Time,
    config::{EngineMode, Fallback},
    input::{
        BackoffCheckpoint, Checkpoint, ClaimView, EngineReport, Failure, LeaseResult, Phase,
        Shutdown,
    },
    observed::{Denial, Outcome, PodView, Refusal, WatchEvent},
    output::{Action, LeaseOperation, Notice},
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// FAIL-3: a server that has just started denies everyone but administrators. This is not a
/// failure, and the create is retried with the same id.
#[test]
fn not_permitted_create_holds_group_without_failure() {
    let mut harness = Harness::start(1, Vec::new());
    harness.take_outputs();
    let message = "pods is forbidden: User x cannot create resource pods";
    harness.respond_to(
        1,
        Outcome::Refused(Refusal::NotPermitted(Denial::Permission, message.into())),
    );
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

/// FAIL-3: a 403 caused by a server problem also holds the group, but raises no finding, because no
/// permission is missing.
#[test]
fn server_side_403_raises_no_permission_finding() {
    for message in Refusal::SERVER_NOT_READY {
        let mut harness = Harness::start(1, Vec::new());
        harness.respond_to(
            1,
            Outcome::Refused(Refusal::NotPermitted(
                Denial::ServerNotReady,
                message.into(),
            )),
        );
        let status = harness.controller.status();
        assert!(status.groups["a"].unmet.contains_key(&Unmet::NotPermitted));
        assert!(status.findings.is_empty(), "{message}");
    }
}

/// A repeated finding leaves the set pointer-equal, so that checking for changes costs time
/// proportional to the changes only.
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
        revision: Revision::new(20).expect("the revision should be non-zero"),
        group: "a".into(),
        class: None,
        bytes,
        age_ms: 0,
        deleting,
    }
}

/// Returns the names of the claims to create and of the claims to delete, each in order.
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

/// CLAIM, LIVE-4: a finalizer keeps a claim for a while after its delete, so the next list still
/// shows it.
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
    assert!(
        harness
            .outputs
            .contains(&Output::Lease(LeaseOperation::Remove))
    );
}

/// CLAIM: a list that was requested before claims were enabled has no information about them, so a
/// new one is requested.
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

/// CLAIM: no pod can start with a claim whose volume is gone.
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
        "a new claim should be created"
    );
}

/// SEE-2: the pod that a retried create finds under its name may be newer than the last watch
/// event.
#[test]
fn response_newer_than_watch_is_applied() {
    let mut harness = Harness::start(1, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Pending));
    let found = edited(pod(FIRST_EXECUTOR, 15, Phase::Running), |view| {
        view.deleting = Some(30)
    });
    harness.take_outputs();
    harness.respond_to(1, Outcome::Exists(Some(Box::new(found))));
    assert_eq!(
        count_creates(&harness.take_outputs()),
        1,
        "a replacement should be created"
    );
    harness.observe(pod(FIRST_EXECUTOR, 13, Phase::Running));
    assert!(
        harness.take_outputs().is_empty(),
        "an older view changes nothing"
    );
}

/// Config changes at run time apply to existing executors, except for the settings that the
/// controller's state was built with.
#[test]
fn config_change_applies_to_existing_executors() {
    let with_register_timeout = |config: &mut Config| {
        config.growing.register_timeout = Some(Span::seconds(90));
    };
    let mut harness =
        Harness::with_config(with_register_timeout, 1, vec![pod(OLD, 5, Phase::Running)]);
    harness.advance(60_000);
    assert_eq!(
        harness.deletes(),
        [],
        "the executor has 90 seconds to register"
    );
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

/// Returns a pending pod that has no node.
fn unscheduled_pod(id: ExecutorId, template: u64, revision: u64) -> PodView {
    let mut view = pod(id, revision, Phase::Pending);
    (view.node, view.labels.template) = (None, Some(template));
    view
}

/// Returns the template hash of each create, in order.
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

/// NEXT: a new template is tried first, even if the template that it replaces was skipped.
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
    harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    harness.advance(600_000);
    harness.take_outputs();
    // The fallback is derived from the template, so its hash changes too.
    let mut config = harness.controller.config().clone();
    fallback(1001)(&mut config);
    harness.controller.reconfigure(config);
    harness.change_desired(|change| change.groups = desired_groups(1, 8));
    assert_eq!(created_templates(&harness), [8]);
}

/// SHRINK-4: the state of removed groups must not accumulate, because an engine may use one group
/// per job.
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
    assert!(harness.controller.checkpoint().backoffs.contains_key("a"));
    harness.take_outputs();
    harness.advance(3_600_000);
    harness.advance(1);
    let backoff_ended = Notice::Backoff {
        group: "a".into(),
        until: None,
    };
    assert!(harness.outputs.contains(&Output::Notice(backoff_ended)));
    assert_eq!(harness.controller.checkpoint(), Checkpoint::default());
    let snapshot =
        serde_json::to_value(harness.controller.snapshot()).expect("the snapshot should serialize");
    assert_eq!(snapshot["groups"], serde_json::json!({}));
    harness.observe(pod(ExecutorId::new(1, 9), 20, Phase::Running));
    assert!(harness.controller.status().findings.is_empty());
}

/// CLAIM: a driver starts with claims disabled, adopts an executor that has a claim, and then
/// enables claims.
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
        "a new claim should be created"
    );
}

/// NEXT: the executor's template is no longer one of the group's, and with `on_change` off no
/// rollout replaces it.
#[test]
fn unscheduled_outdated_executor_is_replaced_and_ends_its_probe() {
    let fallback = |config: &mut Config| {
        let (template, after) = (1000, Span::seconds(40));
        config.other_groups.fallbacks = vec![Fallback { template, after }];
        config.other_groups.roll.on_change = false;
    };
    let mut harness = Harness::with_config(fallback, 1, vec![unscheduled_pod(OLD, 7, 5)]);
    let mut last = OLD;
    // The template is skipped, then probed because the fallback is unscheduled too. The probe fails
    // after the template has changed.
    for (round, template) in [(1, 1000), (2, 7), (3, 1000), (4, 8)] {
        if round == 3 {
            harness.change_desired(|change| change.groups = desired_groups(1, 8));
        }
        harness.take_outputs();
        let (mut waited, revision) = (0, 10 * round);
        while harness.deletes().is_empty() {
            harness.advance(1000);
            waited += 1;
            assert!(waited <= 120, "executor {last} is never replaced");
        }
        harness.respond(done(revision + 1, None));
        harness.send(Input::Watched {
            request: harness.watch,
            event: WatchEvent::Left(unscheduled_pod(last, 7, revision + 2)),
        });
        assert_eq!(created_templates(&harness), [template], "after {last}");
        last = ExecutorId::new(
            2,
            u32::try_from(round).expect("the round number should fit in u32"),
        );
        harness.respond_to_latest_create(done(revision + 5, Some("u-1")));
        harness.observe(unscheduled_pod(last, template, revision + 5));
    }
}

/// END-3, SHRINK-2: a registered executor that is both draining and missing has two deadlines.
#[test]
fn simultaneous_deadlines_are_both_handled() {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond(Outcome::Unclear(Failure::TimedOut.into()));
    harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    harness.change_desired(|change| change.release = [FIRST_EXECUTOR].into());
    harness.advance(400_000);
    assert_eq!(harness.deletes().len(), 1);
}

/// LIVE-2: a checkpoint that another leader has saved is not this driver's own earlier state.
#[test]
fn reacquiring_lease_restores_latest_checkpoint() {
    let track_usage = |config: &mut Config| config.costs.max_time = Some(Span::seconds(3600));
    let mut harness = Harness::with_config(track_usage, 2, vec![pod(OLD, 5, Phase::Running)]);
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.advance(60_000);
    harness.observe(pod(FIRST_EXECUTOR, 13, Phase::Failed));
    let own = harness.controller.checkpoint();
    assert_eq!(
        (own.failures.len(), own.groups["a"].usage.used),
        (1, 120_000)
    );
    let reacquire = |harness: &mut Harness, incarnation, memory: &Checkpoint| {
        harness.send(Input::Lease(LeaseResult::Lost));
        harness.take_outputs();
        harness.send(lease_held_with(incarnation, memory.clone()));
        harness.controller.checkpoint()
    };
    // No other driver has been leader in between, or it saved no checkpoint.
    for incarnation in [3, 5] {
        assert_eq!(
            reacquire(&mut harness, incarnation, &Checkpoint::default()),
            own
        );
    }
    // The other driver recorded more usage and more failures, halted the fleet, and entered
    // backoff.
    let backoff = BackoffCheckpoint {
        since: 1000,
        probes: 3,
        probe: None,
    };
    let mut other_checkpoint = Checkpoint {
        failures: vec![("a".into(), 3000), ("a".into(), 2000)],
        halted: true,
        backoffs: BTreeMap::from([("a".into(), backoff)]),
        counted: Some(10_000),
        ..own.clone()
    };
    let used = |memory: &mut Checkpoint, used| {
        let group = memory
            .groups
            .get_mut("a")
            .expect("the group's usage should be recorded");
        group.usage.used = used;
    };
    used(&mut other_checkpoint, 500_000);
    let known = reacquire(&mut harness, 7, &other_checkpoint);
    // One executor has kept running for the 10 s since the checkpoint was saved.
    used(&mut other_checkpoint, 510_000);
    other_checkpoint.counted = Some(0);
    assert_eq!(known, other_checkpoint);
    assert!(harness.outputs.contains(&Output::Notice(Notice::Halted)));
    // Another driver has resumed the fleet in the meantime.
    let resumed = reacquire(&mut harness, 9, &Checkpoint::default());
    assert!(!resumed.halted && resumed.failures.is_empty() && resumed.backoffs.is_empty());
}

/// FAIL-2: a probe that has already registered gets no further event that could end the backoff.
#[test]
fn healthy_probe_ends_restored_backoff() {
    let mut harness = Harness::with_config(|_| (), 1, vec![pod(OLD, 5, Phase::Running)]);
    harness.send(Input::from(EngineReport::Registered(OLD)));
    harness.advance(20_000);
    harness.send(Input::Lease(LeaseResult::Lost));
    let probed_by = |probe| BackoffCheckpoint {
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
    let memory = Checkpoint {
        backoffs: backoffs.into(),
        ..Checkpoint::default()
    };
    harness.send(lease_held_with(4, memory));
    let backoffs = harness.controller.checkpoint().backoffs;
    assert_eq!(backoffs.into_keys().collect::<Vec<_>>(), ["b".into()]);
}

/// SEE-4: without a lease renewal due, only the retry timer can wake the controller.
#[test]
fn failed_initial_list_is_retried() {
    let mut harness = Harness::before_lease(|_| (), 1);
    harness.send(lease_held(1));
    harness.respond_to_list(Err(Failure::Server(500)));
    let wake = harness.controller.wake_at().map(|(at, _)| at);
    assert_eq!(wake, Some(Time(1000)));
}

/// LIVE-4: a shutdown without the lease would leave an earlier incarnation's executors behind.
#[test]
fn shutdown_waits_for_the_lease() {
    let mut harness = Harness::before_lease(|_| (), 1);
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Delete));
    harness.send(Input::Lease(LeaseResult::Failed(Failure::TimedOut)));
    assert!(!harness.outputs.contains(&Output::Finished));
    harness.send(lease_held(2));
    harness.list(10, vec![pod(OLD, 5, Phase::Running)]);
    assert_eq!(harness.deletes().len(), 1);
}

/// Neither the next incarnation number nor the age of a failure may overflow.
#[test]
fn maximum_incarnation_and_time_do_not_panic() {
    let mut harness = Harness::before_lease(|_| (), 1);
    let memory = Checkpoint {
        failures: vec![("a".into(), 5)],
        ..Checkpoint::default()
    };
    for _ in 0..2 {
        harness.send(lease_held_with(u32::MAX, memory.clone()));
    }
    harness.now = Time::NEVER;
    harness.send(Input::Wake);
}
