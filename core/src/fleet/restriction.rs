//! FAIL-3: retries a create with a restricted pod if its security context was rejected. The
//! rejection guarantees that no pod was created, so the retry is part of the same action.

use super::command::{ActionWrite, Command, Outbox};
use crate::{
    observed::{Outcome, Refusal},
    output::Action,
};

#[derive(Clone, Debug, Default)]
pub(super) struct Restriction {
    /// Whether the cluster has accepted a restricted pod after rejecting the original.
    is_on: bool,
}

impl Restriction {
    /// Returns the retry of `write`, if `outcome` calls for one.
    pub fn on_outcome(
        &mut self,
        write: &ActionWrite,
        outcome: &Outcome,
        was_restricted: bool,
        outbox: &mut Outbox,
    ) -> Option<ActionWrite> {
        match (outcome, &write.restrict_or) {
            (Outcome::Done { .. }, Some(_)) if !self.is_on => {
                self.is_on = true;
                outbox.push(Command::RestrictPods);
                None
            }
            (
                Outcome::Refused(refusal @ (Refusal::Forbidden(text) | Refusal::Invalid(text))),
                None,
            ) if !was_restricted
                && matches!(write.action, Action::Create { .. })
                && asks_for_restricted(text) =>
            {
                Some(ActionWrite {
                    restrict_or: Some(refusal.clone()),
                    ..write.clone()
                })
            }
            _ => None,
        }
    }

    pub fn is_on(&self) -> bool {
        self.is_on
    }
}

/// Returns whether a pod that meets the `restricted` Pod Security Standard might overcome this
/// rejection. The message may come from Pod Security admission, or from a webhook or policy
/// (Kyverno, Gatekeeper) with similar rules.
#[must_use]
pub fn asks_for_restricted(message: &str) -> bool {
    const KEYWORDS: [&str; 6] = [
        "securitycontext",
        "runasnonroot",
        "running as root",
        "privilege escalation",
        "capabilities",
        "seccomp",
    ];
    if let Some((_, level)) = message.split_once("PodSecurity \"") {
        return level.starts_with("restricted");
    }
    let text = message.to_lowercase();
    let by_policy = text.contains("denied the request") || text.contains("denied request");
    by_policy && KEYWORDS.iter().any(|keyword| text.contains(keyword))
}
