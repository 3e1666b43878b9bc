//! The faults of a company's cluster: admission control, expired credentials and slow controllers.

use super::super::{
    audit::{Kind, Verb},
    faults::Fault,
    refusal,
    world::World,
};
use evenkeel_core::Span;
use serde::{Deserialize, Serialize};

/// The objects whose creates and updates an [`Admission`] applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Subject {
    /// Pods.
    Pods,
    /// Secrets.
    Secrets,
    /// Jobs.
    Jobs,
    /// The Leases that own executors, but not the fleets' own Leases.
    Anchors,
}

impl Subject {
    fn of(kind: Kind, verb: Verb, name: &str) -> Option<Self> {
        let subject = match kind {
            Kind::Pods => Self::Pods,
            Kind::Secrets => Self::Secrets,
            Kind::Jobs => Self::Jobs,
            Kind::Leases if name.ends_with(".owner") => Self::Anchors,
            _ => return None,
        };
        matches!(verb, Verb::Create | Verb::Update | Verb::Patch).then_some(subject)
    }
}

/// The effect of admission control on one kind of object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Admission {
    /// A webhook takes this long. The sender of a request has to apply the delay.
    Slow(Span),
    /// A policy denies the request.
    Refuses,
    /// A webhook that fails closed is down.
    Fails,
    /// A quota allows this many Jobs or Secrets.
    Quota(u64),
    /// A policy sets `ttlSecondsAfterFinished` of Jobs.
    TimeToLive(Span),
    /// A policy limits `activeDeadlineSeconds` of Jobs.
    MaxDeadline(Span),
    /// A queueing system suspends Jobs.
    Suspends,
    /// Pods must meet the `restricted` Pod Security Standard.
    Restricts,
}

impl World {
    /// Sets or clears what admission control does with the requests that fleets send for `subject`.
    pub fn set_admission(&mut self, subject: Subject, admission: Option<Admission>) {
        match admission {
            Some(admission) => self.overrides.admissions.insert(subject, admission),
            None => self.overrides.admissions.remove(&subject),
        };
    }

    /// Returns what admission control does with `subject`.
    #[must_use]
    pub fn admission(&self, subject: Subject) -> Option<Admission> {
        self.overrides.admissions.get(&subject).copied()
    }

    /// Sets whether the credentials of all fleets have expired. Open watches end when they do.
    pub fn set_credentials_expired(&mut self, expired: bool) {
        self.overrides.credentials_expired = expired;
        if expired {
            self.close_watches();
        }
    }

    /// Sets how long the garbage collector takes to notice a deleted owner, or restores the default.
    pub fn set_collector_delay(&mut self, delay: Option<Span>) {
        self.overrides.collector_delay = delay;
    }

    /// Stops or starts the garbage collector and the controllers of Jobs.
    pub fn set_controllers_stopped(&mut self, stopped: bool) {
        self.overrides.controllers_stopped = stopped;
    }

    /// Returns the response with which authentication or admission control stops a request.
    pub(super) fn policy_fault(&self, kind: Kind, verb: Verb, name: &str) -> Option<Fault> {
        let refused =
            |code, reason, message| Fault::Answer(refusal::refused(code, reason, message));
        if self.overrides.credentials_expired {
            return Some(refused(401, "Unauthorized", "Unauthorized".to_owned()));
        }
        let forbidden = |why: &str| {
            let message = format!("{} {name:?} is forbidden: {why}", kind.resource());
            refused(403, "Forbidden", message)
        };
        match self.admission(Subject::of(kind, verb, name)?)? {
            Admission::Refuses => Some(forbidden(
                "ValidatingAdmissionPolicy 'company' denied request",
            )),
            Admission::Fails => Some(Fault::webhook_fails("policy.example.org")),
            Admission::Quota(limit) if verb == Verb::Create => {
                let used = self.objects.keys().filter(|(it, _)| *it == kind).count() as u64;
                let amounts = ["requested", "used", "limited"]
                    .into_iter()
                    .zip([1, used, limit]);
                let amounts =
                    amounts.map(|(what, n)| format!("{what}: count/{}={n}", kind.resource()));
                let amounts = Vec::from_iter(amounts).join(", ");
                (used >= limit).then(|| forbidden(&format!("exceeded quota: company, {amounts}")))
            }
            _ => None,
        }
    }

    /// Returns the rejection of a pod that is not restricted, if Pod Security admission is on.
    pub(super) fn pod_security_fault(&self, manifest: &str) -> Option<Fault> {
        let is_rejected = self.admission(Subject::Pods) == Some(Admission::Restricts)
            && !manifest.contains(r#""runAsNonRoot":true"#);
        is_rejected.then(|| {
            let message = r#"pods is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true"#;
            Fault::Answer(refusal::refused(403, "Forbidden", message.to_owned()))
        })
    }
}
