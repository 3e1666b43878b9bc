//! The wording of the state machine's warnings.

use crate::{diagnostic::Diagnostic, status_lines};
use evenkeel_api::expiry::explain_refusal;
use evenkeel_core::{
    Span,
    fleet::{Abandoned, LifetimeError, OwnerReference, Warning},
    observed::{Outcome, Refusal},
};
use jiff::{SignedDuration, Timestamp};

const DETACHED: &str = "The executors are detached from the Job and keep running, but can outlive \
                        this driver until a retry succeeds";

/// Returns the diagnostic for a warning that was decided at `now`.
pub(super) fn describe(warning: Warning, now: Timestamp) -> Diagnostic {
    let message = match warning {
        Warning::OwnerMissing(owner) => return Diagnostic::OwnerMissing { owner },
        Warning::OwnerRecreated(owner) => return Diagnostic::OwnerRecreated { owner },
        Warning::OwnerNotSet(why) => return Diagnostic::OwnerNotSet { why },
        Warning::SecretNotCreated(outcome) => {
            let reason = reason_of(&outcome);
            return Diagnostic::SecretNotCreated { reason };
        }
        Warning::LifetimeRestored => return Diagnostic::LifetimeRestored,
        Warning::Lifetime { message } => message,
        Warning::Detached(LifetimeError::Refused(reason)) => format!(
            "cannot keep the Job that deletes the executors if this driver is killed: {reason}. \
             {DETACHED}"
        ),
        Warning::Detached(error) => explain_detachment(&error),
        Warning::OwnedByPod(reason) => format!(
            "if this driver is killed, its executors remain until its pod is deleted: {reason}"
        ),
        Warning::LifetimeNotSet(error) => format!(
            "cannot set what becomes of the executors if this driver is killed: {}; they keep \
             running, and the driver retries",
            describe_error(&error)
        ),
        Warning::StillOwnedBy(pod) => format!(
            "some of the fleet's objects will be deleted with the pod {:?}, because the driver may \
             not patch their owner",
            pod.name
        ),
        Warning::Expiring {
            timer,
            within,
            cause,
        } => explain_expiry(&timer, within, cause.as_ref(), now),
        Warning::TimerGone { timer, has_expired } => {
            let cause = match has_expired {
                true => "expired while this driver could not extend it",
                false => "or the Lease that it owns was deleted by someone else",
            };
            format!(
                "the Job {:?} {cause}, so Kubernetes deletes the executors that it owned; new ones \
                 get a new Job",
                timer.name
            )
        }
    };
    Diagnostic::LifetimeNotSet { message }
}

/// Explains why the executors have no timer.
pub(super) fn explain_detachment(error: &LifetimeError) -> String {
    match error {
        LifetimeError::Refused(reason) => explain_refusal(reason),
        LifetimeError::Failed(_) => format!(
            "cannot keep the Job that deletes the executors if this driver is killed: requests for \
             Jobs fail or time out. {DETACHED}. Check the admission webhooks for Jobs"
        ),
    }
}

pub(super) fn explain_abandonment(reason: Abandoned) -> &'static str {
    match reason {
        Abandoned::NeverLed => {
            "this process never held the lease and cannot reach the cluster; any existing executors are \
             left unchanged"
        }
        Abandoned::NeverListed => {
            "cannot list the executors; any existing executors are left unchanged"
        }
        Abandoned::TimedOut => "the shutdown timed out and was abandoned",
    }
}

fn explain_expiry(
    timer: &OwnerReference,
    within: Option<Span>,
    cause: Option<&LifetimeError>,
    now: Timestamp,
) -> String {
    let remedy = match cause {
        Some(LifetimeError::Refused(reason)) => format!("the cluster has refused that: {reason}"),
        _ => {
            "restore its access to the cluster, for example by logging in again, or start another \
              driver"
                .to_owned()
        }
    };
    let when = within.and_then(|within| {
        let at = now.checked_add(SignedDuration::from_millis(within.0.try_into().ok()?));
        let minutes = within.0 / 60_000;
        Some(format!(
            "in {minutes} min, at {} UTC",
            at.ok()?.strftime("%H:%M:%S")
        ))
    });
    format!(
        "Kubernetes will delete all executors {}, because this driver can neither extend the Job \
         {:?} nor detach them from it; {remedy}",
        when.as_deref().unwrap_or("within 10 min"),
        timer.name
    )
}

fn describe_error(error: &LifetimeError) -> String {
    match error {
        LifetimeError::Refused(reason) => reason.clone(),
        LifetimeError::Failed(failure) => status_lines::failure(failure).to_string(),
    }
}

fn reason_of(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Unclear(error) | Outcome::Refused(Refusal::NotSent(error)) => {
            status_lines::failure(&error.failure).to_string()
        }
        Outcome::Refused(refusal) => refusal
            .message()
            .unwrap_or("the request was refused")
            .to_owned(),
        _ => "the request has failed".to_owned(),
    }
}
