//! The reasons for which a fleet sends requests.

use evenkeel_api::expiry;

/// Why a request is sent. A permission is attributed to the first purpose that needs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Purpose {
    Observe,
    Start,
    Lock,
    Expiry,
    Credentials,
    Remove,
    Recover,
    Update,
    Owner,
    Resize,
    Logs,
    Events,
    Quotas,
}

impl Purpose {
    /// Completes the words "needed to".
    pub fn description(self) -> &'static str {
        match self {
            Self::Observe => "observe the executors",
            Self::Start => "start executors",
            Self::Lock => "keep two drivers from running the fleet",
            Self::Expiry => "delete the executors of a killed driver",
            Self::Credentials => "pass tokens and keys to the executors, if they get any",
            Self::Remove => "remove what is no longer wanted",
            Self::Recover => "recover from a create whose response was lost",
            Self::Update => "update labels, annotations and owners",
            Self::Owner => "read the executors' owner",
            Self::Resize => "give running executors more memory",
            Self::Logs => "show the executors' logs",
            Self::Events => "report and explain problems with Events",
            Self::Quotas => "compare the quotas with the targets",
        }
    }

    /// Returns how the fleet can do without these requests, to be appended to a remedy.
    pub fn alternative(self) -> String {
        let alternative = match self {
            Self::Lock => "set `config.lease_file` if no other driver can run this fleet",
            Self::Expiry => expiry::ALTERNATIVES,
            Self::Events => "set `config.events: off`",
            _ => return String::new(),
        };
        format!(", or {alternative}")
    }
}
