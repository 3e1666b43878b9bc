//! The precise reasons in a status.

use crate::harness::{FIRST_EXECUTOR, Harness, done, enable_claims, pod};
use evenkeel_core::{
    Config, Span,
    config::EngineMode,
    input::{KillReason, Phase},
    observed::{Denial, Outcome, Refusal},
    plan::{Reason, Unmet},
};

/// Returns the keys of the group's `unmet`, and its precise reasons.
fn reasons(harness: &Harness) -> (Vec<Unmet>, Vec<Reason>) {
    let group = &harness.controller.status().groups["a"];
    (
        group.unmet.keys().copied().collect(),
        group.reasons.keys().copied().collect(),
    )
}

#[test]
fn each_limit_has_its_own_reason() {
    let check = |change: fn(&mut Config), reason| {
        let harness = Harness::with_config(change, 1, Vec::new());
        assert_eq!(reasons(&harness), (vec![Unmet::MaxExecutors], vec![reason]));
    };
    check(
        |config| config.growing.max_executors = Some(0),
        Reason::MaxExecutors,
    );
    check(|config| config.costs.max_cost = Some(0), Reason::MaxCost);
    check(
        |config| config.costs.max_time = Some(Span(0)),
        Reason::MaxExecutorHours,
    );
}

#[test]
fn each_denial_has_its_own_reason() {
    for (denial, reason) in [
        (Denial::Permission, Reason::PermissionDenied),
        (Denial::ServerNotReady, Reason::ServerNotReady),
        (Denial::WebhookFailing, Reason::WebhookFailing),
        (Denial::OwnerMissing, Reason::OwnerMissing),
        (Denial::LabelsChanged, Reason::LabelsChanged),
        (Denial::NoCapacity, Reason::NoCapacity),
        (Denial::PriorityClassMissing, Reason::PriorityClassMissing),
        (Denial::RuntimeClassMissing, Reason::RuntimeClassMissing),
    ] {
        let refusal = Refusal::NotPermitted(denial, "no".into());
        let mut harness = Harness::start(1, Vec::new());
        harness.respond(Outcome::Refused(refusal));
        assert_eq!(reasons(&harness), (vec![Unmet::NotPermitted], vec![reason]));
        let has_finding = !harness.controller.status().findings.is_empty();
        assert_eq!(has_finding, denial == Denial::Permission);
    }
}

#[test]
fn rejected_claim_has_its_own_reason() {
    let mut harness = Harness::with_config(enable_claims, 1, Vec::new());
    harness.respond(Outcome::Refused(Refusal::Invalid("needs a label".into())));
    assert_eq!(
        reasons(&harness),
        (vec![Unmet::NotPermitted], vec![Reason::ClaimRejected])
    );
}

/// The counts equal the target in both states, so only the reason shows what is in progress.
#[test]
fn fleet_with_all_executors_ready_explains_why_it_is_not_at_target() {
    let no_engine = |config: &mut Config| config.engine = EngineMode::None;
    let mut harness = Harness::with_config(no_engine, 1, Vec::new());
    harness.respond(done(11, Some("u-1")));
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    assert!(!harness.controller.status().at_target);
    assert_eq!(reasons(&harness).1, [Reason::WarmingUp]);
    harness.advance(10_000);
    assert!(harness.controller.status().at_target);
    assert_eq!(reasons(&harness), (vec![], vec![]));

    harness.change_desired(|change| {
        change.groups = crate::harness::desired_groups(0, 7);
        change.kill.insert(FIRST_EXECUTOR, KillReason::Asked);
    });
    assert!(!harness.controller.status().at_target);
    assert_eq!(reasons(&harness), (vec![], vec![Reason::Terminating]));
}

/// SEE-4: a user may have detached this pod from an earlier fleet of the same name.
#[test]
fn old_pod_without_labels_is_foreign() {
    let mut harness = Harness::start(1, Vec::new());
    let mut view = pod(FIRST_EXECUTOR, 5, Phase::Running);
    (view.labels, view.age_ms) = (Default::default(), 60_000);
    view.conditions.labels_changed = true;
    harness.respond(Outcome::Exists(Some(Box::new(view))));
    assert_eq!(harness.lost()[0].1.name(), "create_rejected");
    assert_eq!(harness.deletes(), []);
}
