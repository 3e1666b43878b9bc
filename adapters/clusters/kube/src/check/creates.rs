//! Tries a step's create as a dry run, and words the server's objections.

use super::{
    purpose::Purpose,
    quota::Shortage,
    rehearsal::{Call, Rehearsal},
    steps::{Operation, Step},
};
use crate::KubeCluster;
use evenkeel_api::{
    answer::{self, Refused, Write, asks_for_restricted},
    waits::one_line,
};
use evenkeel_core::{
    fleet::SUSPENDED,
    observed::{Denial, Outcome, Refusal},
};
use evenkeel_port::admission::{Obstacle, Plan, Samples};
use std::time::Duration;
use tokio::time::Instant;

/// The result of a dry run.
pub(super) struct Trial {
    pub call: Call,
    /// Whether the pod was tried again as a restricted one (FAIL-3).
    was_restricted: bool,
    /// The fleet's time limit for the request and the setting for it, if the server was slower.
    exceeded_limit: Option<(Duration, &'static str)>,
}

impl Trial {
    /// Returns `None` if the server has not responded.
    pub async fn run(cluster: &KubeCluster, plan: &Plan, step: &Step<'_>) -> Option<Self> {
        let (samples, started) = (&plan.samples, Instant::now());
        let call = dry_run(cluster, samples, step.operation.clone()).await?;
        let limit = match (step.purpose, plan.lease_timeout) {
            (Purpose::Lock, Some(limit)) if limit < plan.request_timeout => {
                (limit, "lease_duration")
            }
            _ => (plan.request_timeout, "request_timeout"),
        };
        let exceeded_limit = (started.elapsed() > limit.0).then_some(limit);
        let restricted = step.planned.and_then(|planned| planned.restricted.clone());
        let restricted = restricted
            .filter(|_| (call.refused.as_ref()).is_some_and(|it| asks_for_restricted(&it.message)));
        Some(Self {
            was_restricted: restricted.is_some(),
            exceeded_limit,
            call: match restricted {
                Some(request) => dry_run(cluster, samples, Operation::Submit(request)).await?,
                None => call,
            },
        })
    }

    /// Returns the objections, except for those that repeat one of the `shortages`.
    pub fn obstacles(
        &self,
        step: &Step<'_>,
        namespace: &str,
        shortages: &[Shortage],
    ) -> Vec<Obstacle> {
        let subject = subject(&self.call, step.purpose);
        let can_restrict = step.planned.is_some_and(|it| it.restricted.is_some());
        let restriction = self.was_restricted.then(|| {
            format!(
                "namespace {namespace} only admits restricted pods, so the pods will be created as \
                 restricted; set `restricted: true` to make this explicit, and make sure that the \
                 image does not run as root"
            )
        });
        // The warnings about a timer's template are those about the pods.
        let warnings = (self.call.warnings.iter()).filter(|_| step.purpose != Purpose::Expiry);
        let warnings = warnings.map(
            |warning| match can_restrict && asks_for_restricted(warning) {
                true => format!(
                    "namespace {namespace} warns about pods that are not restricted; set \
                 `restricted: true` if the image does not run as root"
                ),
                false => format!(
                    "the API server warns about {subject}: {}",
                    one_line(warning)
                ),
            },
        );
        let warnings = restriction
            .into_iter()
            .chain(warnings)
            .map(|it| (false, it));
        let objection = match &self.call.refused {
            Some(refused) => objection(refused, step, (subject, namespace), shortages),
            None => (self.call.object["spec"]["suspend"] == true).then(|| {
                let alternative = step.purpose.alternative();
                (
                    true,
                    format!("{SUSPENDED}; exempt {subject} from the queue{alternative}"),
                )
            }),
        };
        let delay = self.exceeded_limit.map(|(limit, key)| {
            let text = format!(
                "the API server takes more than {} s to admit {subject}; repair the slow admission \
                 webhook, or raise `config.{key}`",
                limit.as_secs_f32()
            );
            (step.purpose != Purpose::Expiry, text)
        });
        let obstacle = |(is_refusal, message)| Obstacle {
            is_blocking: is_refusal && step.is_required,
            message,
        };
        warnings
            .chain(objection)
            .chain(delay)
            .map(obstacle)
            .collect()
    }
}

/// Returns the create that decides the operation. If the server has rejected several variants of an
/// object, that is the first.
async fn dry_run(cluster: &KubeCluster, samples: &Samples, operation: Operation) -> Option<Call> {
    let (rehearsal, cluster) = Rehearsal::of(cluster, samples, true);
    operation.perform(cluster).await;
    let mut calls = rehearsal.take_calls();
    calls.retain(|call| call.permission.verb == "create");
    let is_rejected = |call: &Call| call.refused.as_ref().is_some_and(Refused::rejects_content);
    let position = calls.iter().position(|call| !is_rejected(call));
    calls.into_iter().nth(position.unwrap_or(0))
}

fn subject(call: &Call, purpose: Purpose) -> &'static str {
    match (&*call.permission.resource, purpose) {
        ("pods", _) => "the pods",
        ("persistentvolumeclaims", _) => "the claims",
        ("secrets", _) => "the Secrets that executors with tokens or keys need",
        ("jobs", _) => "the Job that deletes the executors of a killed driver",
        ("leases", Purpose::Expiry) => "the Lease that owns the executors",
        ("leases", _) => "the fleet's Lease",
        ("events", _) => "the fleet's Events",
        _ => "an object of the fleet",
    }
}

/// Returns the server's message without the sample's name. It can list many fields to correct.
fn quote(message: &str) -> String {
    const MAX_CHARS: usize = 2000;
    let cause = message.split_once("\" is forbidden: ");
    let cause = one_line(cause.map_or(message, |(_, cause)| cause));
    cause.chars().take(MAX_CHARS).collect()
}

/// Returns whether the real create would fail too, and the message.
fn objection(
    refused: &Refused,
    step: &Step<'_>,
    (subject, namespace): (&str, &str),
    shortages: &[Shortage],
) -> Option<(bool, String)> {
    let message = match quote(&refused.message) {
        message if message.is_empty() => format!("HTTP status {}", refused.code),
        message => message,
    };
    let rejection = |remedy: &str| {
        let alternative = step.purpose.alternative();
        format!("the API server rejects {subject}: {message}; {remedy}{alternative}")
    };
    let is_pod = subject == "the pods";
    let Outcome::Refused(refusal) = answer::outcome(Write::Create, refused) else {
        return Some((false, format!("{subject} could not be checked: {message}")));
    };
    Some(match refusal {
        _ if message.contains("does not support dry run") => {
            let text = format!("{subject} cannot be validated until they are created: {message}");
            (false, text)
        }
        Refusal::Quota(_) => {
            let is_known = |it: &Shortage| message.contains(&format!("quota: {},", it.quota));
            let is_needless =
                step.count == 0 && matches!(step.purpose, Purpose::Lock | Purpose::Expiry);
            if is_needless || step.count > 0 && shortages.iter().any(is_known) {
                return None;
            }
            if step.count == 0 && step.is_required && is_pod {
                let text = format!(
                    "the quota has no room for one more pod, which a rollout needs unless \
                     `roll.max_unavailable` is set: {message}"
                );
                return Some((false, text));
            }
            (step.count > 0, rejection("raise that quota"))
        }
        Refusal::NamespaceGone if refused.code == 404 => (
            true,
            format!("namespace {namespace} does not exist; create it, or set `namespace`"),
        ),
        Refusal::NamespaceGone if message.contains("being terminated") => (
            true,
            format!("namespace {namespace} is being deleted; set another `namespace`"),
        ),
        Refusal::NamespaceGone => (true, rejection("create what is missing")),
        // A fleet starts without its timer if requests for that merely fail (LIVE-3).
        Refusal::NotPermitted(Denial::WebhookFailing, _) => (
            step.purpose != Purpose::Expiry,
            rejection("repair that webhook"),
        ),
        Refusal::NotPermitted(Denial::Permission, _) => (true, rejection("grant that permission")),
        Refusal::NotPermitted(Denial::PriorityClassMissing | Denial::RuntimeClassMissing, _) => {
            (true, rejection("create that class, or change the template"))
        }
        Refusal::Forbidden(_) | Refusal::Invalid(_)
            if is_pod && asks_for_restricted(&refused.message) =>
        {
            let text = format!(
                "namespace {namespace} only admits restricted pods and rejects these; use \
                 `restricted: true` instead of `run_as_root`, or give the template a securityContext \
                 that complies: {message}"
            );
            (true, text)
        }
        Refusal::Forbidden(_) | Refusal::Invalid(_) if step.purpose == Purpose::Start => {
            (true, rejection("change the group accordingly"))
        }
        Refusal::Forbidden(_) | Refusal::Invalid(_) => {
            let remedy = "give the pods the labels and annotations that the policy requires, or have it \
                          exempt the label app.kubernetes.io/managed-by=evenkeel";
            (true, rejection(remedy))
        }
        _ => (false, format!("{subject} could not be checked: {message}")),
    })
}
