//! Decides when a fleet that cannot start checks its cluster, and keeps the result. The check only
//! explains, and changes nothing that the fleet does.

use crate::diagnostic::{Diagnostic, Operation};
use evenkeel_core::{
    input::Failure,
    observed::{Outcome, Refusal},
};
use evenkeel_port::admission::Report;
use std::collections::BTreeSet;

/// A kind of failure. Each causes at most one check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Trigger {
    Operation(Operation),
    Quota,
    NotPermitted,
    Rejected,
}

#[derive(Debug, Default)]
pub(crate) struct StartCheck {
    /// Whether the cluster supports checks, and no pod has been created yet.
    is_enabled: bool,
    seen: BTreeSet<Trigger>,
    is_due: bool,
    is_running: bool,
    /// The latest report, if it has found the fleet to be blocked.
    obstacles: Option<String>,
}

impl StartCheck {
    pub fn new(is_enabled: bool) -> Self {
        Self {
            is_enabled,
            ..Self::default()
        }
    }

    fn trigger(&mut self, trigger: Trigger) {
        self.is_due |= self.is_enabled && self.seen.insert(trigger);
    }

    pub fn on_diagnostic(&mut self, diagnostic: &Diagnostic) {
        if let Diagnostic::OperationFailed {
            operation,
            failure: Failure::Forbidden | Failure::Server(400 | 404 | 422 | 500),
            ..
        } = diagnostic
        {
            self.trigger(Trigger::Operation(*operation));
        }
    }

    pub fn on_create_completed(&mut self, is_claim: bool, outcome: &Outcome) {
        match outcome {
            Outcome::Done { .. } if !is_claim => *self = Self::new(false),
            Outcome::Refused(Refusal::Quota(_)) => self.trigger(Trigger::Quota),
            Outcome::Refused(Refusal::NotPermitted(..) | Refusal::NamespaceGone) => {
                self.trigger(Trigger::NotPermitted);
            }
            Outcome::Refused(Refusal::Forbidden(_) | Refusal::Invalid(_)) => {
                self.trigger(Trigger::Rejected);
            }
            _ => {}
        }
    }

    /// Returns whether a check is to begin now.
    pub fn begin(&mut self) -> bool {
        let begins = !self.is_running && std::mem::take(&mut self.is_due);
        self.is_running |= begins;
        begins
    }

    /// Records a check's report, and returns the diagnostic if it has news.
    pub fn finish(&mut self, report: &Report) -> Option<Diagnostic> {
        self.is_running = false;
        let obstacles = (self.is_enabled && report.is_blocked()).then(|| report.to_string());
        let before = std::mem::replace(&mut self.obstacles, obstacles.clone());
        let message = obstacles.filter(|it| before.as_ref() != Some(it))?;
        Some(Diagnostic::StartBlocked { message })
    }

    /// Returns whether a report is about to arrive.
    pub fn is_pending(&self) -> bool {
        self.is_due || self.is_running
    }

    pub fn obstacles(&self) -> Option<&String> {
        self.obstacles.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_port::admission::Obstacle;

    fn blocked() -> Report {
        let obstacle = Obstacle {
            is_blocking: true,
            message: "no room".to_owned(),
        };
        Report {
            obstacles: vec![obstacle],
            role: String::new(),
        }
    }

    #[test]
    fn each_kind_of_failure_is_checked_once_until_a_pod_is_created() {
        let mut check = StartCheck::new(true);
        let refuse = |check: &mut StartCheck, refusal| {
            check.on_create_completed(false, &Outcome::Refused(refusal));
            check.begin()
        };
        assert!(refuse(&mut check, Refusal::Quota("full".into())));
        assert!(check.is_pending());
        assert!(check.finish(&blocked()).is_some());
        assert!(!refuse(&mut check, Refusal::Quota("full".into())));
        assert!(refuse(&mut check, Refusal::Invalid("no".into())));
        assert_eq!(check.finish(&blocked()), None);
        assert!(check.obstacles().is_some() && !check.is_pending());

        let created = Outcome::Done {
            revision: None,
            uid: None,
        };
        check.on_create_completed(false, &created);
        assert!(!refuse(&mut check, Refusal::NamespaceGone));
        assert_eq!(check.obstacles(), None);
    }
}
