//! Diagnostics for failing cluster operations. Each failure is reported when it starts and when it
//! ends, not on every retry.

use crate::shell::Event;
use evenkeel_core::input::{Failure, Input, LeaseNews, Outcome, WatchEnd, WatchEvent};
use std::{collections::BTreeMap, fmt};

/// A diagnostic for the operator, such as a cluster operation that is failing or has recovered. Use
/// `Display` to get the message. It is informational: the controller handles retries itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The operation that is being retried, such as `listing the pods`, or `None` for a one-time
    /// message.
    pub of: Option<&'static str>,
    /// Whether the operation has recovered.
    pub over: bool,
    message: String,
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<String> for Trouble {
    /// Creates a one-time diagnostic that is not tied to an operation.
    fn from(message: String) -> Self {
        Self {
            of: None,
            over: false,
            message,
        }
    }
}

/// Emitted once, after the first pod is rejected for lacking a restricted security context.
pub(in crate::shell) const RESTRICTED_PODS_MESSAGE: &str = "this namespace accepts only restricted pods: from now on, groups without a security key get \
     restricted pods; set restricted: true to apply this from the start";

/// The reason reported when a Lease request returns 404.
const NO_NAMESPACE: &str = "the namespace does not exist";

/// Names of the operations that are retried. The last one reads the existing object after a create
/// hit a name conflict (GROW-3).
const LISTING: &str = "listing the pods";
const WATCHING: &str = "watching the pods";
const LEASE: &str = "keeping the lease";
const READING_CONFLICT: &str = "reading the conflicting object";

#[derive(Debug, Default)]
pub(in crate::shell) struct Diagnostics {
    /// The operations that are currently failing, with their last error.
    failing: BTreeMap<&'static str, Failure>,
    /// Description of the lease holder that this controller is waiting for.
    lease_holder: Option<String>,
}

impl Diagnostics {
    /// Returns a diagnostic if `input` shows that an operation has started failing, fails
    /// differently, or has recovered.
    pub fn on_input(&mut self, input: &Input) -> Option<Event> {
        match input {
            Input::Listed { outcome, .. } => self.update(LISTING, outcome.as_ref().err()),
            Input::Watched { event, .. } => match event {
                WatchEvent::Ended(WatchEnd::Failed(failure)) => {
                    self.update(WATCHING, Some(failure))
                }
                WatchEvent::Ended(WatchEnd::Closed | WatchEnd::Expired) => None,
                _ => self.update(WATCHING, None),
            },
            Input::Lease(LeaseNews::Failed(failure)) => self.update(LEASE, Some(failure)),
            Input::Lease(result) => {
                if *result != LeaseNews::HeldByOther {
                    self.lease_holder = None;
                }
                self.update(LEASE, None)
            }
            // Of the permissions that an action needs, only this read is not already reported as a
            // finding for the action's verb.
            Input::Answered { outcome, .. } => match outcome {
                Outcome::Unclear(Failure::Forbidden) => {
                    self.update(READING_CONFLICT, Some(&Failure::Forbidden))
                }
                Outcome::Exists(_) => self.update(READING_CONFLICT, None),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns a recovery diagnostic if the watch was failing.
    pub fn on_watch_opened(&mut self) -> Option<Event> {
        self.update(WATCHING, None)
    }

    /// Returns a diagnostic naming the lease holder, unless that holder has already been reported.
    pub fn on_lease_held_by(&mut self, holder: String) -> Option<Event> {
        if self.lease_holder.as_ref() == Some(&holder) {
            return None;
        }
        let message = format!(
            "{holder} holds this fleet's lease; this controller will take over when it stops"
        );
        self.lease_holder = Some(holder);
        Some(Event::Trouble(message.into()))
    }

    fn update(&mut self, operation: &'static str, failure: Option<&Failure>) -> Option<Event> {
        if self.failing.get(operation) == failure {
            return None;
        }
        let message = match failure {
            Some(failure) => {
                self.failing.insert(operation, failure.clone());
                let reason = match (operation, failure) {
                    (LEASE, Failure::Server(404)) => NO_NAMESPACE.to_owned(),
                    _ => describe_failure(failure),
                };
                format!("{operation} failed: {reason}; retrying")
            }
            None => {
                self.failing.remove(operation);
                format!("{operation} works again")
            }
        };
        Some(Event::Trouble(Trouble {
            of: Some(operation),
            over: failure.is_none(),
            message,
        }))
    }
}

/// Returns a human-readable description of `failure`.
pub(in crate::shell) fn describe_failure(failure: &Failure) -> String {
    match failure {
        Failure::Unreachable => "the cluster is unreachable".to_owned(),
        Failure::TimedOut => "the request timed out".to_owned(),
        Failure::Server(code) => format!("the server returned status {code}"),
        Failure::Forbidden => "access is forbidden (RBAC)".to_owned(),
        Failure::Unauthorized => "the credentials were not accepted".to_owned(),
        Failure::Throttled => "the server is throttling requests".to_owned(),
        Failure::Undecodable => "the response was invalid or too large".to_owned(),
        Failure::RevisionTooNew => {
            "the server has not reached the requested resource version".to_owned()
        }
        Failure::Expired => "the requested resource version has expired".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::RequestId;

    #[test]
    fn runbook_lists_every_diagnostic() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("docs page is readable");
        let (message, _) = RESTRICTED_PODS_MESSAGE
            .split_once(": ")
            .expect("message has a colon");
        assert!(page.contains(&format!("`{message}`")), "{message}");
        assert!(page.contains(&format!("`{NO_NAMESPACE}`")));
        let all = [LISTING, WATCHING, LEASE, READING_CONFLICT];
        let failures = [
            Failure::Unreachable,
            Failure::TimedOut,
            Failure::Server(500),
            Failure::Forbidden,
            Failure::Unauthorized,
            Failure::Throttled,
            Failure::Undecodable,
            Failure::RevisionTooNew,
            Failure::Expired,
        ];
        for (operation, failure) in all.iter().cycle().zip(&failures) {
            let message = Diagnostics::default().update(operation, Some(failure));
            let Some(Event::Trouble(message)) = message else {
                panic!("{operation:?} was not reported");
            };
            let message = message.to_string();
            let message = message
                .strip_suffix("; retrying")
                .expect("message has the retry suffix");
            for part in message.split(": ") {
                assert!(page.contains(&format!("`{part}`")), "{part}");
            }
        }
    }

    #[test]
    fn only_changes_are_reported() {
        let mut diagnostics = Diagnostics::default();
        let mut report = |input: Input| match diagnostics.on_input(&input) {
            Some(Event::Trouble(message)) => Some((message.of, message.over, message.to_string())),
            Some(other) => panic!("{other:?}"),
            None => None,
        };
        let failed = || Input::Lease(LeaseNews::Failed(Failure::Forbidden));
        let (operation, first) = (
            Some("keeping the lease"),
            report(failed()).expect("the first failure is reported"),
        );
        assert_eq!((first.0, first.1), (operation, false));
        assert_eq!(report(failed()), None);
        let over = report(Input::Lease(LeaseNews::HeldByOther));
        assert_eq!(
            over,
            Some((operation, true, "keeping the lease works again".into()))
        );
    }

    #[test]
    fn reopened_watch_is_reported_as_recovered() {
        let mut diagnostics = Diagnostics::default();
        let ended = |end| Input::Watched {
            request: RequestId(1),
            event: WatchEvent::Ended(end),
        };
        assert_eq!(diagnostics.on_input(&ended(WatchEnd::Closed)), None);
        let failed = ended(WatchEnd::Failed(Failure::Unreachable));
        assert!(diagnostics.on_input(&failed).is_some());
        assert!(
            diagnostics.on_watch_opened().is_some(),
            "opening the watch is reported even before its first event"
        );
        assert!(diagnostics.on_watch_opened().is_none());
    }

    #[test]
    fn lease_holder_is_reported_once() {
        let mut diagnostics = Diagnostics::default();
        assert!(
            diagnostics
                .on_lease_held_by("process 7".to_owned())
                .is_some()
        );
        assert_eq!(
            diagnostics.on_input(&Input::Lease(LeaseNews::HeldByOther)),
            None
        );
        assert_eq!(diagnostics.on_lease_held_by("process 7".to_owned()), None);
        assert!(
            diagnostics
                .on_lease_held_by("process 8".to_owned())
                .is_some()
        );
        assert_eq!(diagnostics.on_input(&Input::Lease(LeaseNews::Lost)), None);
        assert!(
            diagnostics
                .on_lease_held_by("process 8".to_owned())
                .is_some()
        );
    }
}
