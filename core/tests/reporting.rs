//! Tests of what the controller reports besides its actions: shortfalls, termination evidence, wake
//! times and checkpoints.

use crate::harness::{
    FIRST_EXECUTOR, Harness, count_creates, done, edited, enable_claims, lease_held,
    lease_held_with, pod,
};
use evenkeel_core::{
    Change, Config, ExecutorId, Input, Output, Span, Time, Uid,
    config::{FailurePolicy, GangSize},
    input::{Checkpoint, DesiredGroup, EngineReport, KillReason, LeaseResult, Phase, Shutdown},
    observed::{Outcome, Refusal, WatchEnd, WatchEvent},
    output::{Action, Evidence, LeaseOperation, Notice},
    plan::{Finding, Unmet},
    reconcile,
};
use std::{collections::BTreeSet, sync::Arc};

fn unmet(harness: &Harness, reason: Unmet) -> u64 {
    harness.controller.status().groups["a"].short_for(reason)
}

fn evidence(harness: &Harness) -> Vec<Arc<Evidence>> {
    let outputs = harness.outputs.iter();
    let lost = outputs.filter_map(|output| match output {
        Output::Notice(Notice::Lost { evidence, .. }) => Some(evidence.clone()),
        _ => None,
    });
    lost.collect()
}

/// GROW-2: the status counts executors, each under exactly one reason.
#[test]
fn pending_cap_reports_blocked_count() {
    let harness = Harness::with_config(
        |config| config.other_groups.max_pending = Some(2),
        5,
        Vec::new(),
    );
    assert_eq!(unmet(&harness, Unmet::PendingCap), 3);
    assert_eq!(unmet(&harness, Unmet::WaitingForAnswer), 2);
}

/// FAIL-3: the server's message is passed to the engine verbatim.
#[test]
fn rejection_evidence_has_server_message() {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond_to(
        1,
        Outcome::Refused(Refusal::Invalid("no such field".into())),
    );
    let reported = evidence(&harness);
    assert_eq!(reported.len(), 1);
    assert_eq!(reported[0].message.as_deref(), Some("no such field"));
}

/// END-1: the evidence includes a disruption that was observed before the pod disappeared.
#[test]
fn earlier_disruption_appears_in_evidence() {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond(done(11, Some("u-1")));
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.observe(edited(pod(FIRST_EXECUTOR, 13, Phase::Running), |view| {
        view.disruption = Some("EvictionByEvictionAPI".into())
    }));
    harness.send(Input::Relist);
    harness.list(20, Vec::new());
    let reported = evidence(&harness);
    assert_eq!(reported.len(), 1);
    assert_eq!(
        reported[0].disruption.as_deref(),
        Some("EvictionByEvictionAPI")
    );
}

/// SEE-3: an executor's UID comes from the response to its create, or from the first observation of
/// its pod.
#[test]
fn uid_is_learned_from_response_or_first_event() {
    let mut harness = Harness::start(1, Vec::new());
    let uid = |harness: &Harness| {
        let mut all = harness.controller.snapshot().executors();
        let (_, state) = all
            .find(|(id, _)| *id == FIRST_EXECUTOR)
            .expect("the executor should be in the snapshot");
        state.uid().cloned()
    };
    assert_eq!(uid(&harness), None);
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Pending));
    assert_eq!(uid(&harness), Some(Uid::from("u-1")));
}

/// SEE-2: events for different executors produce the same plan in any order.
#[test]
fn views_of_different_executors_may_come_in_any_order() {
    let harness = Harness::start(6, Vec::new());
    let phases = [
        Phase::Running,
        Phase::Failed,
        Phase::Running,
        Phase::Succeeded,
        Phase::Pending,
        Phase::Running,
    ];
    let views = (1..).zip(phases).map(|(sequence, phase)| Input::Watched {
        request: harness.watch,
        event: WatchEvent::Seen(pod(
            ExecutorId::new(2, sequence),
            20 - u64::from(sequence),
            phase,
        )),
    });
    let mut views: Vec<Input> = views.collect();
    let (controller, config) = (&harness.controller, harness.controller.config());
    let mut plan = || {
        views.rotate_left(1);
        let mut snapshot = controller.snapshot().clone();
        for view in &views {
            snapshot.apply(config, harness.now, Change::Input(view));
        }
        reconcile(&snapshot, controller.desired(), config)
    };
    let first = plan();
    assert!((1..6).all(|_| plan() == first));
}

/// SEE-4: seeded jitter shortens delays by at most a quarter, so that many fleets do not retry at
/// the same time.
#[test]
fn retry_delays_are_jittered_by_seed() {
    let delays: BTreeSet<u64> = (0..16)
        .map(|seed| {
            let with_jitter = |config: &mut Config| (config.seed, config.jitter) = (seed, true);
            let mut harness = Harness::with_config(with_jitter, 0, Vec::new());
            harness.send(Input::Watched {
                request: harness.watch,
                event: WatchEvent::Ended(WatchEnd::Closed),
            });
            let (at, _) = harness
                .controller
                .wake_at()
                .expect("the watch should be scheduled to resume");
            at.since(harness.now).0
        })
        .collect();
    assert!(
        delays.iter().all(|delay| (750..=1000).contains(delay)),
        "{delays:?}"
    );
    assert!(delays.len() > 12, "{delays:?}");
}

fn take_renewals(harness: &mut Harness) -> usize {
    let is_renewal =
        |output: &Output| matches!(output, Output::Lease(LeaseOperation::Renew { .. }));
    harness
        .take_outputs()
        .iter()
        .filter(|output| is_renewal(output))
        .count()
}

fn with_expiring_lease() -> Harness {
    let mut harness = Harness::start(0, Vec::new());
    let until = Time(15_000);
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    harness.take_outputs();
    harness
}

/// LIVE-1: the lease is renewed every third of its duration. While another controller holds it, it
/// is polled every fifth.
#[test]
fn lease_is_renewed_every_third_of_its_duration() {
    let mut harness = with_expiring_lease();
    let (at, _) = harness
        .controller
        .wake_at()
        .expect("a renewal should be scheduled");
    assert_eq!(at, Time(5_000));
    harness.advance(4_999);
    assert_eq!(take_renewals(&mut harness), 0);
    harness.advance(1);
    assert_eq!(take_renewals(&mut harness), 1);
    // While a renewal is in flight, no second one is sent, however long it takes.
    harness.advance(1_000);
    assert_eq!(take_renewals(&mut harness), 0);
    harness.send(Input::Lease(LeaseResult::HeldByOther));
    harness.take_outputs();
    let (at, _) = harness
        .controller
        .wake_at()
        .expect("another attempt should be scheduled");
    assert_eq!(at.since(harness.now), Span::seconds(3));
}

/// LIVE-1: a third of the lease's duration after a slow response is too late for the next renewal.
#[test]
fn slow_renewal_response_does_not_let_lease_expire() {
    let mut harness = with_expiring_lease();
    harness.advance(5_000);
    harness.now = Time(14_999);
    harness.take_outputs();
    let until = Time(20_000);
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    assert_eq!(
        take_renewals(&mut harness),
        1,
        "the next renewal should be sent immediately"
    );
}

/// LIVE-1: no action starts within two seconds of the lease's expiry.
#[test]
fn no_action_starts_within_lease_expiry_margin() {
    let mut harness = with_expiring_lease();
    harness.advance(5_000);
    harness.take_outputs();
    harness.advance(8_000);
    harness.set_target(1);
    assert_eq!(
        count_creates(&harness.take_outputs()),
        1,
        "a create exactly at the margin is allowed"
    );
    let mut harness = with_expiring_lease();
    harness.advance(5_000);
    harness.take_outputs();
    harness.advance(8_001);
    harness.set_target(1);
    assert_eq!(count_creates(&harness.take_outputs()), 0);
    assert_eq!(unmet(&harness, Unmet::NoLease), 1);
}

fn has_unmet(harness: &Harness, reason: Unmet) -> bool {
    harness.controller.status().groups["a"]
        .unmet
        .contains_key(&reason)
}

/// LIVE-1: the status reports a missing lease whether the group is below, at or above its target.
#[test]
fn missing_lease_is_reported_for_any_target() {
    for target in 0..3 {
        let mut harness = with_expiring_lease();
        harness.set_target(1);
        harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
        harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
        assert!(!has_unmet(&harness, Unmet::NoLease));
        harness.send(Input::Lease(LeaseResult::Lost));
        harness.set_target(target);
        assert!(
            has_unmet(&harness, Unmet::NoLease),
            "target {target}, with 1 executor running"
        );
        let short = target.saturating_sub(1);
        assert_eq!(unmet(&harness, Unmet::NoLease), short);
    }
}

/// FAIL-1: with `back_off`, the fleet needs no `resume`; it probes with one executor at a time.
#[test]
fn back_off_policy_recovers_without_resume() {
    let back_off = |config: &mut Config| {
        (config.failing.max_failures, config.failing.on_max_failures) =
            (Some(3), FailurePolicy::BackOff);
    };
    let vanished = || Outcome::Exists(None);
    let mut harness = Harness::with_config(back_off, 2, Vec::new());
    for _ in 0..3 {
        harness.respond_to_latest_create(vanished());
        assert!(!has_unmet(&harness, Unmet::BackingOff));
    }
    harness.respond_to_latest_create(vanished());
    harness.respond_to(1, vanished());
    assert_eq!(unmet(&harness, Unmet::BackingOff), 2);
    assert!(!has_unmet(&harness, Unmet::Halted));
    harness.take_outputs();
    harness.advance(30_000);
    assert_eq!(
        count_creates(&harness.take_outputs()),
        1,
        "one probe should be created"
    );

    // A halt that an earlier incarnation saved under a different config is ignored.
    let mut harness = Harness::before_lease(back_off, 2);
    let memory = Checkpoint {
        halted: true,
        ..Checkpoint::default()
    };
    harness.send(lease_held_with(2, memory));
    assert!(!harness.controller.checkpoint().halted);
}

/// LIVE-2: a group's startup failures and backoff are checkpointed when they change, and only then.
#[test]
fn startup_failures_are_checkpointed_on_change() {
    let mut harness = with_expiring_lease();
    harness.advance(5_000);
    let until = Time(20_000);
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    harness.take_outputs();
    harness.set_target(1);
    harness.respond_to_latest_create(Outcome::Exists(None));
    harness.advance(5_000);
    let written = harness
        .outputs
        .iter()
        .rev()
        .find_map(|output| match output {
            Output::Lease(LeaseOperation::Renew { memory, .. }) => Some(memory.clone()),
            _ => None,
        });
    let memory: Checkpoint = written
        .flatten()
        .expect("the renewal should carry a checkpoint");
    assert_eq!(memory.startup_failures.len(), 1);
    assert_eq!(memory.failures.len(), 1);
}

/// SEE-3: a ghost pod that keeps appearing in lists is reported once, and the finding clears when
/// the pod is gone.
#[test]
fn ghost_pod_is_reported_once_and_cleared() {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond(done(11, Some("u-1")));
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    let ghost = edited(pod(FIRST_EXECUTOR, 13, Phase::Running), |view| {
        view.uid = Uid::from("u-2")
    });
    harness.observe(ghost.clone());
    let finding = Finding::GhostPod(FIRST_EXECUTOR.pod_name("demo"));
    let ghost_notices = |outputs: &[Output]| {
        let ghosts = outputs.iter().filter_map(|output| match output {
            Output::Notice(Notice::Raised(Finding::GhostPod(_))) => Some(true),
            Output::Notice(Notice::Cleared(Finding::GhostPod(_))) => Some(false),
            _ => None,
        });
        ghosts.collect::<Vec<_>>()
    };
    assert_eq!(
        ghost_notices(&harness.take_outputs()),
        [true],
        "{finding:?}"
    );
    harness.send(Input::Relist);
    harness.list(20, vec![ghost]);
    assert!(ghost_notices(&harness.take_outputs()).is_empty());
    harness.advance(1_000);
    harness.send(Input::Relist);
    harness.list(30, Vec::new());
    assert_eq!(ghost_notices(&harness.take_outputs()), [false]);
}

/// SEE-2: after the cluster reverts to an older revision, the finding for a ghost pod that is no
/// longer listed clears, whatever its revision was.
#[test]
fn ghost_pod_clears_after_cluster_rollback() {
    const OLD: ExecutorId = ExecutorId::new(1, 1);
    let mut harness = Harness::start(1, vec![pod(OLD, 5, Phase::Running)]);
    harness.observe(edited(pod(OLD, 500, Phase::Running), |view| {
        view.uid = Uid::from("u-2")
    }));
    harness.respond_to_latest_create(done(0, Some("u-1")));
    let has_ghost = |harness: &Harness| {
        let findings = &harness.controller.status().findings;
        findings
            .iter()
            .any(|finding| matches!(finding, Finding::GhostPod(_)))
    };
    assert!(has_ghost(&harness));
    harness.advance(300_000);
    for _ in 0..200 {
        harness.list(4, vec![pod(FIRST_EXECUTOR, 3, Phase::Running)]);
        harness.take_outputs();
        if !has_ghost(&harness) {
            return;
        }
        harness.advance_until_list();
    }
    panic!("the ghost pod finding never cleared");
}

/// Kills an executor whose delete returns 404, relists `delay_ms` later, and then delivers an event
/// for the same pod. Returns whether that event is treated as a ghost pod.
fn ghost_after_absence(delay_ms: u64) -> bool {
    let mut harness = Harness::start(1, Vec::new());
    harness.respond(done(11, Some("u-1")));
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.set_target(0);
    harness.change_desired(|change| change.kill = [(FIRST_EXECUTOR, KillReason::Asked)].into());
    harness.respond(Outcome::Absent);
    harness.advance(delay_ms);
    harness.send(Input::Relist);
    harness.list(20, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 21, Phase::Running));
    let findings = &harness.controller.status().findings;
    findings
        .iter()
        .any(|finding| matches!(finding, Finding::GhostPod(_)))
}

/// SEE-2: a pod that a response reported as gone is remembered until a list that was requested
/// after the response. Events before that list are stale; later ones are not.
#[test]
fn tombstone_is_kept_until_a_later_list() {
    assert!(!ghost_after_absence(0));
    assert!(ghost_after_absence(1));
}

/// SEE-2: a pod with an id of this incarnation is observed before the first list, at a newer
/// revision than the list. It is adopted in its newest state, and the buffered view is dropped.
#[test]
fn buffered_pod_view_is_applied_on_adoption() {
    const UNISSUED: ExecutorId = ExecutorId::new(3, 9);
    let mut harness = Harness::start(0, Vec::new());
    harness.send(lease_held(3));
    harness.observe(pod(UNISSUED, 15, Phase::Running));
    harness.observe(pod(UNISSUED, 12, Phase::Pending));
    let is_buffered = |harness: &Harness| {
        let snapshot = serde_json::to_value(harness.controller.snapshot())
            .expect("the snapshot should serialize");
        snapshot["removed"].to_string().contains("\"phase\"")
    };
    assert!(is_buffered(&harness));
    harness.list(14, vec![pod(UNISSUED, 13, Phase::Pending)]);
    let started = |output: &Output| matches!(output, Output::Notice(Notice::Started { executor, .. }) if *executor == UNISSUED);
    assert!(
        harness.outputs.iter().any(started),
        "the executor should be reported as started"
    );
    assert!(!is_buffered(&harness));
}

/// Flight records begin with a snapshot, and records from other versions must stay readable.
#[test]
fn snapshot_keeps_original_serialized_field_names() {
    let harness = Harness::start(1, Vec::new());
    let snapshot = serde_json::to_string(harness.controller.snapshot())
        .expect("the snapshot should serialize");
    let names = "strays removed stray sort stray_write stray_again stray_stuck stray_claims";
    for name in names.split(' ') {
        assert!(snapshot.contains(&format!("\"{name}\":")), "{name}");
    }
}

fn deleted(harness: &Harness) -> Vec<ExecutorId> {
    let ids = harness
        .deletes()
        .into_iter()
        .filter_map(|action| match action {
            Action::Delete { executor, .. } => Some(executor),
            _ => None,
        });
    ids.collect()
}

/// CLAIM: an executor of an earlier incarnation that appears late is deleted if its claim no longer
/// exists.
#[test]
fn late_executor_without_its_claim_is_deleted() {
    const OLD: ExecutorId = ExecutorId::new(1, 1);
    let mut harness = Harness::with_config(enable_claims, 1, Vec::new());
    harness.take_outputs();
    harness.observe(edited(pod(OLD, 11, Phase::Pending), |view| {
        view.claims = vec!["demo-claim-1-1".into()]
    }));
    assert_eq!(deleted(&harness), [OLD]);
}

/// ROLL: a template change makes the executors outdated, and the first replacement is created
/// immediately.
#[test]
fn another_template_makes_executors_outdated() {
    let mut harness = Harness::start(1, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    harness.take_outputs();
    harness.set_target(1);
    assert_eq!(
        count_creates(&harness.take_outputs()),
        0,
        "an unchanged template should replace nothing"
    );
    let spec = DesiredGroup {
        target: 1,
        maximum: None,
        template: 8,
    };
    harness.change_desired(|change| change.groups = [("a".into(), spec)].into());
    assert_eq!(harness.controller.status().groups["a"].outdated, 1);
    assert_eq!(count_creates(&harness.take_outputs()), 1);
}

/// LIVE-2: a requested probe is checkpointed with the next renewal, even without a new failure. An
/// unchanged checkpoint is not written again.
#[test]
fn requested_probe_is_checkpointed() {
    let early_backoff = |config: &mut Config| config.failing.backoff_after = 2;
    let mut harness = Harness::with_config(early_backoff, 0, Vec::new());
    let until = Time(1_000_000);
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    harness.set_target(1);
    for _ in 0..2 {
        harness.respond_to_latest_create(Outcome::Exists(None));
    }
    harness.take_outputs();
    // For each renewal, the checkpointed probe count, or `None` if it carried no checkpoint.
    let mut written = Vec::new();
    for _ in 0..9 {
        harness.advance(5_000);
        let outputs = harness.take_outputs();
        let memory = outputs.iter().find_map(|output| match output {
            Output::Lease(LeaseOperation::Renew { memory, .. }) => Some(memory.clone()),
            _ => None,
        });
        let memory = memory.expect("the lease should be renewed every 5 s");
        written.push(memory.map(|memory| memory.backoffs["a"].probes));
        harness.send(Input::Lease(LeaseResult::Renewed { until }));
    }
    let probe_counts: Vec<u32> = written.iter().flatten().copied().collect();
    assert_eq!(probe_counts, [0, 1], "{written:?}");
}

/// GROW-6: the status is emitted again when the set of queued executors changes, even if the status
/// itself is equal.
#[test]
fn queue_admission_emits_a_status() {
    let mut harness = Harness::start(1, Vec::new());
    let pending = |revision, is_queued| {
        edited(pod(FIRST_EXECUTOR, revision, Phase::Pending), |view| {
            view.node = None;
            view.conditions.queued = is_queued;
        })
    };
    harness.observe(pending(11, true));
    assert_eq!(harness.controller.snapshot().queued().count(), 1);
    let before = harness.controller.status().clone();
    harness.take_outputs();
    harness.observe(pending(12, false));
    let outputs = harness.take_outputs();
    let statuses = outputs
        .iter()
        .filter(|item| matches!(item, Output::Status(_)));
    assert_eq!(
        (statuses.count(), harness.controller.status()),
        (1, &before)
    );
}

/// LIVE-4, GANG: changes since the last renewal are checkpointed before the lease is released.
#[test]
fn gang_cooldown_is_checkpointed_before_lease_release() {
    let within = Span::seconds(60);
    let gang = |config: &mut Config| {
        config.other_groups.minimum = Some(GangSize {
            executors: 1,
            within,
        });
    };
    let mut harness = Harness::with_config(gang, 1, Vec::new());
    let until = Time(1_000_000);
    harness.observe(pod(FIRST_EXECUTOR, 11, Phase::Pending));
    harness.respond_to_latest_create(done(0, None));
    harness.advance(within.0);
    harness.respond(done(0, None));
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    harness.take_outputs();
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Leave));
    let take_lease_requests = |harness: &mut Harness| -> Vec<LeaseOperation> {
        let outputs = harness.take_outputs().into_iter();
        let requests = outputs.filter_map(|output| match output {
            Output::Lease(request) => Some(request),
            _ => None,
        });
        requests.collect()
    };
    let first = take_lease_requests(&mut harness);
    let [
        LeaseOperation::Renew {
            memory: Some(memory),
            ..
        },
    ] = &first[..]
    else {
        panic!("{first:?}");
    };
    assert_eq!(memory.groups["a"].rests, within.0);
    harness.send(Input::Lease(LeaseResult::Renewed { until }));
    assert_eq!(take_lease_requests(&mut harness), [LeaseOperation::GiveUp]);
}

/// SHRINK-3: every registration with an unissued id is refused, but the number of findings for them
/// is capped.
#[test]
fn unknown_executor_findings_are_capped() {
    let mut harness = Harness::start(0, Vec::new());
    for sequence in 1000..1500 {
        let unknown = ExecutorId::new(2, sequence);
        harness.send(Input::from(EngineReport::Registered(unknown)));
    }
    assert_eq!(harness.controller.status().findings.len(), 100);
    let outputs = harness.outputs.iter();
    let refused = outputs.filter(|item| matches!(item, Output::Notice(Notice::Refuse { .. })));
    assert_eq!(refused.count(), 500);
}
