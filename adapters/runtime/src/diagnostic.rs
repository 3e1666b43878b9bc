//! The diagnostics that a fleet emits for its operator, and their wording.

use crate::{explanations, reason_summary::ReasonSummary, status_lines};
use evenkeel_api::{pod::OwnerReference, quantity::binary};
use evenkeel_core::{
    ConfigError, ExecutorId, Group, Name, Span,
    input::{Failure, Grant},
    plan::{InUse, RefusedMemory, Unmet},
};
use std::{fmt, io};

/// A condition that an operator should know about. Diagnostics are informational: the controller
/// handles retries itself. `Display` gives the message, whose wording may change.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Diagnostic {
    /// A cluster operation has started to fail, or now fails differently. It is retried.
    #[non_exhaustive]
    OperationFailed {
        /// The operation that fails.
        operation: Operation,
        /// The latest error.
        failure: Failure,
        /// The cluster's own description of the error, if it gave one.
        message: Option<Name>,
        /// Whether the operation is a call of a back end, which has jobs instead of pods.
        on_jobs: bool,
    },
    /// A cluster operation that was failing has succeeded.
    #[non_exhaustive]
    OperationRecovered {
        /// The operation that has recovered.
        operation: Operation,
        /// Whether the operation is a call of a back end, which has jobs instead of pods.
        on_jobs: bool,
    },
    /// Another driver holds the fleet's Lease. This controller takes over when that driver stops.
    #[non_exhaustive]
    StandingBy {
        /// A human-readable description of the other driver.
        holder: String,
    },
    /// A shutdown has ended without removing any executor, because another driver is alive and holds
    /// the fleet's Lease (LIVE-4).
    #[non_exhaustive]
    LeftToOtherDriver {
        /// A human-readable description of the other driver.
        holder: String,
    },
    /// A group continues with the target that the previous driver saved (LIVE-2).
    #[non_exhaustive]
    TargetRestored {
        /// The affected group.
        group: Group,
        /// The saved target.
        target: u64,
        /// The target that this controller had before.
        previous: u64,
    },
    /// A configured group stays removed, because it was removed under the previous driver (LIVE-2).
    #[non_exhaustive]
    RemovalRestored {
        /// The affected group.
        group: Group,
    },
    /// The namespace accepts only restricted pods, so new pods are restricted from now on (FAIL-3).
    PodsRestricted,
    /// New executors avoid a node for a while, because executors keep failing on it (GROW-7).
    #[non_exhaustive]
    NodeExcluded {
        /// The node's name.
        node: Name,
    },
    /// The memory or disk space of a group's new executors has changed (MORE).
    #[non_exhaustive]
    ResourcesChanged {
        /// The affected group.
        group: Group,
        /// The limits that differ from the template's. The default value means that none differs.
        grant: Grant,
    },
    /// A group has returned to a smaller size, because the cluster had no place for executors with
    /// more memory (MORE).
    #[non_exhaustive]
    MemoryRefused {
        /// The affected group.
        group: Group,
        /// The size that was given up, and why.
        refused: RefusedMemory,
    },
    /// A group has switched to a fallback template (NEXT).
    #[non_exhaustive]
    FallbackInUse {
        /// The affected group.
        group: Group,
        /// Which fallback is used, and why.
        fallback: InUse,
    },
    /// A group has switched back from a fallback to its primary template (NEXT).
    #[non_exhaustive]
    PrimaryTemplateInUse {
        /// The affected group.
        group: Group,
    },
    /// A group has released all its executors, because too few became ready in time (GANG).
    #[non_exhaustive]
    GangReleased {
        /// The affected group.
        group: Group,
        /// The time until the next attempt.
        retry_in: Span,
    },
    /// A group has been below its target for a while. Each reason is reported once: after 10 seconds
    /// if the cluster describes it, and otherwise after a minute without progress.
    #[non_exhaustive]
    ExecutorsPending {
        /// The affected group.
        group: Group,
        /// The category under which the status lists the missing executors.
        unmet: Unmet,
        /// The cluster's message or Evenkeel's explanation, and the number of executors that it affects.
        reason: ReasonSummary,
    },
    /// The driver may not list Events, so it cannot explain why some executors are stuck.
    ListEventsForbidden,
    /// The fleet was suspended, because no executor had work for `max_idle` (COST).
    #[non_exhaustive]
    IdleSuspended {
        /// The value of `max_idle`.
        max_idle: Span,
    },
    /// The fleet is shutting down, because no executor had work for `max_idle` (COST).
    #[non_exhaustive]
    IdleShutdown {
        /// The value of `max_idle`.
        max_idle: Span,
    },
    /// At the current rate, the fleet's budget runs out within an hour (COST).
    #[non_exhaustive]
    BudgetLow {
        /// The limits that make up the budget.
        budget: Budget,
        /// The time until the budget runs out.
        remaining: Span,
    },
    /// The fleet's budget has run out, so no more executors are created (COST).
    #[non_exhaustive]
    BudgetExhausted {
        /// The limits that make up the budget.
        budget: Budget,
    },
    /// The executors' owner does not exist. No executors are created until it does (LIVE-3).
    #[non_exhaustive]
    OwnerMissing {
        /// The last known reference to the owner.
        owner: OwnerReference,
    },
    /// Some pods or claims have no owner, and the owner could not be added (LIVE-3).
    #[non_exhaustive]
    OwnerNotSet {
        /// Why reading the owner or patching an object failed.
        why: Failure,
    },
    /// The executors' owner was deleted and created again under the same name (LIVE-3).
    #[non_exhaustive]
    OwnerRecreated {
        /// The reference to the new object.
        owner: OwnerReference,
    },
    /// The executors may outlive a killed driver, or the cluster deletes them although their driver
    /// runs or has left them (LIVE-3).
    #[non_exhaustive]
    LifetimeNotSet {
        /// The consequence, the cause and the remedies.
        message: String,
    },
    /// The executors have their lifetime again, after [`LifetimeNotSet`](Self::LifetimeNotSet).
    LifetimeRestored,
    /// A Secret with executors' credentials cannot be created, so their containers cannot start.
    #[non_exhaustive]
    SecretNotCreated {
        /// The server's message, or the kind of error.
        reason: String,
    },
    /// The fleet cannot start, and a check of its permissions, quotas and policies has found why.
    #[non_exhaustive]
    StartBlocked {
        /// A line for each obstacle with its remedy, followed by the Role that the fleet needs.
        message: String,
    },
    /// The flight record cannot be written, so recording has stopped.
    #[non_exhaustive]
    RecordingStopped {
        /// The kind of the I/O error.
        kind: io::ErrorKind,
        /// The error's message.
        error: String,
    },
    /// The fleet runs with a value that [`Config::validate`](evenkeel_core::Config::validate) rejects.
    #[non_exhaustive]
    InvalidConfig {
        /// The field and its problem.
        error: ConfigError,
    },
    /// Executors that are being removed have been finishing their tasks for several minutes.
    #[non_exhaustive]
    WaitingForTasks {
        /// The affected group.
        group: Group,
        /// The executors that may still have a task.
        executors: Vec<ExecutorId>,
    },
}

impl Diagnostic {
    /// Returns the name that this kind of diagnostic has in JSON.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::OperationFailed { .. } => "operation_failed",
            Self::OperationRecovered { .. } => "operation_recovered",
            Self::StandingBy { .. } => "standing_by",
            Self::LeftToOtherDriver { .. } => "left_to_other_driver",
            Self::TargetRestored { .. } => "target_restored",
            Self::RemovalRestored { .. } => "removal_restored",
            Self::PodsRestricted => "pods_restricted",
            Self::NodeExcluded { .. } => "node_excluded",
            Self::ResourcesChanged { .. } => "resources_changed",
            Self::MemoryRefused { .. } => "memory_refused",
            Self::FallbackInUse { .. } => "fallback_in_use",
            Self::PrimaryTemplateInUse { .. } => "primary_template_in_use",
            Self::GangReleased { .. } => "gang_released",
            Self::ExecutorsPending { .. } => "executors_pending",
            Self::ListEventsForbidden => "list_events_forbidden",
            Self::IdleSuspended { .. } => "idle_suspended",
            Self::IdleShutdown { .. } => "idle_shutdown",
            Self::BudgetLow { .. } => "budget_low",
            Self::BudgetExhausted { .. } => "budget_exhausted",
            Self::OwnerMissing { .. } => "owner_missing",
            Self::OwnerNotSet { .. } => "owner_not_set",
            Self::OwnerRecreated { .. } => "owner_recreated",
            Self::LifetimeNotSet { .. } => "lifetime_not_set",
            Self::LifetimeRestored => "lifetime_restored",
            Self::SecretNotCreated { .. } => "secret_not_created",
            Self::StartBlocked { .. } => "start_blocked",
            Self::RecordingStopped { .. } => "recording_stopped",
            Self::InvalidConfig { .. } => "invalid_config",
            Self::WaitingForTasks { .. } => "waiting_for_tasks",
        }
    }
}

/// A cluster operation that the controller retries until it succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Operation {
    /// Listing the fleet's pods.
    List,
    /// Watching the fleet's pods.
    Watch,
    /// Acquiring, renewing or releasing the fleet's Lease.
    Lease,
    /// Reading the existing object after a create hit a name conflict (GROW-3).
    ReadConflict,
    /// Starting or stopping an executor. Reported only if the cluster describes the error, as a
    /// back end does for its starts.
    Submit,
    /// Stopping a back end's job.
    Stop,
    /// Deleting a pod. This fails only if a permission is missing or a policy forbids it.
    Delete,
}

impl Operation {
    /// Returns the name that the operation has in JSON.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::List => "list",
            Self::Watch => "watch",
            Self::Lease => "lease",
            Self::ReadConflict => "read_conflict",
            Self::Submit => "submit",
            Self::Stop => "stop",
            Self::Delete => "delete",
        }
    }

    /// Returns the description that [`Warning::operation`] uses.
    const fn description(self) -> &'static str {
        match self {
            Self::List => "listing the pods",
            Self::Watch => "watching the pods",
            Self::Lease => "keeping the lease",
            Self::ReadConflict => "reading the conflicting object",
            Self::Submit => "starting or stopping an executor",
            Self::Stop => "stopping a job",
            Self::Delete => "deleting a pod",
        }
    }

    /// Returns the description that messages use.
    const fn wording(self, on_jobs: bool) -> &'static str {
        match self {
            Self::List if on_jobs => "listing the jobs",
            Self::Submit if on_jobs => "starting a job",
            _ => self.description(),
        }
    }
}

/// The limits that make up a fleet's budget (COST). `Display` gives their fleet-file keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Budget {
    /// Only `max_executor_hours` is set.
    ExecutorHours,
    /// Only `max_cost` is set.
    Cost,
    /// Both limits are set, and whichever is reached first applies.
    ExecutorHoursOrCost,
}

impl fmt::Display for Budget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ExecutorHours => "max_executor_hours",
            Self::Cost => "max_cost",
            Self::ExecutorHoursOrCost => "max_executor_hours or max_cost",
        })
    }
}

/// Why a gang was released. The status also shows this reason until the next attempt.
pub(super) const GANG_RELEASED: &str =
    "too few executors became ready within minimum_timeout, so all were released (minimum)";

/// Returns why an idle fleet is suspended. The status also shows this reason.
pub(super) fn idle_reason(max_idle: Span) -> String {
    let seconds = max_idle.0 / 1000;
    format!(
        "no executor had work for {seconds}s (max_idle); the fleet resumes when a target changes"
    )
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OperationFailed { operation, failure, message, on_jobs } => {
                let reason = match (operation, failure, message) {
                    (_, _, Some(message)) => message.to_string(),
                    (Operation::Lease, Failure::Server(404), _) => "the namespace does not exist".to_owned(),
                    _ => status_lines::failure(failure),
                };
                write!(f, "{} failed: {reason}; retrying", operation.wording(*on_jobs))
            }
            Self::OperationRecovered { operation, on_jobs } => {
                write!(f, "{} works again", operation.wording(*on_jobs))
            }
            Self::StandingBy { holder } => write!(
                f,
                "{holder} holds this fleet's lease; this controller will take over when it stops"
            ),
            Self::LeftToOtherDriver { holder } => write!(
                f,
                "the shutdown removed no executors, because {holder} runs this fleet"
            ),
            Self::TargetRestored { group, target, previous } => write!(
                f,
                "group {group}: keeping the previous driver's target of {target} instead of {previous}"
            ),
            Self::RemovalRestored { group } => write!(
                f,
                "group {group} stays removed, as under the previous driver; change its target or \
                 use --reset-targets to restore it"
            ),
            Self::PodsRestricted => f.write_str(
                "this namespace accepts only restricted pods: from now on, groups without a \
                 security key get restricted pods; set restricted: true to apply this from the start",
            ),
            Self::NodeExcluded { node } => write!(
                f,
                "node {node} is temporarily excluded for new executors: executors keep failing \
                 there but succeed on other nodes (avoid_nodes)"
            ),
            Self::ResourcesChanged { group, grant } => {
                write!(f, "group {group}: new executors get {}", describe_grant(*grant))
            }
            Self::MemoryRefused { group, refused } => {
                let instead = refused.instead.map_or("the template's size".to_owned(), binary);
                let problem = explanations::refused_memory(refused);
                write!(f, "group {group}: {problem}; new executors get {instead} (more_memory)")
            }
            Self::FallbackInUse { group, fallback } => {
                write!(f, "group {group}: {}", explanations::fallback(fallback))
            }
            Self::PrimaryTemplateInUse { group } => write!(
                f,
                "group {group}: new executors use the primary template again (fallbacks)"
            ),
            Self::GangReleased { group, retry_in } => {
                let seconds = retry_in.0.div_ceil(1000);
                write!(f, "group {group}: {GANG_RELEASED}; retrying in {seconds}s")
            }
            Self::ExecutorsPending { group, reason, .. } => write!(f, "group {group}: {reason}"),
            Self::ListEventsForbidden => f.write_str(
                "cannot read Events to explain why executors are stuck: this requires permission \
                 to list events in events.k8s.io",
            ),
            Self::IdleSuspended { max_idle } => {
                write!(f, "the fleet is suspended: {}", idle_reason(*max_idle))
            }
            Self::IdleShutdown { max_idle } => write!(
                f,
                "the fleet is shutting down: no executor had work for {}s (max_idle)",
                max_idle.0 / 1000
            ),
            Self::BudgetLow { budget, remaining } => write!(
                f,
                "at the current rate, {budget} will be reached in {} min; no more executors will \
                 be created after that",
                remaining.0.div_ceil(60_000)
            ),
            Self::BudgetExhausted { budget } => {
                write!(f, "no more executors will be created: {budget} has been reached")
            }
            Self::OwnerMissing { owner } => write!(
                f,
                "the executors' owner, {} {:?}, does not exist; no executors are created until it \
                 is recreated",
                owner.kind, owner.name
            ),
            Self::OwnerNotSet { why } => {
                let problem = evenkeel_core::plan::Problem::OwnerNotSet { why: why.clone() };
                let (message, remedy) = crate::explanations::problem(&problem);
                write!(f, "{message}; {remedy}")
            }
            Self::OwnerRecreated { owner } => write!(
                f,
                "{} {:?} was recreated; new executors reference the new object as their owner",
                owner.kind, owner.name
            ),
            Self::LifetimeNotSet { message } | Self::StartBlocked { message } => f.write_str(message),
            Self::LifetimeRestored => {
                f.write_str("the executors have their configured lifetime again")
            }
            Self::SecretNotCreated { reason } => write!(
                f,
                "cannot create the Secret with the executors' credentials: {reason}; retrying"
            ),
            Self::InvalidConfig { error } => error.fmt(f),
            Self::WaitingForTasks { group, executors } => {
                let ids: Vec<_> = executors.iter().take(5).map(ToString::to_string).collect();
                let more = if ids.len() < executors.len() { ", ..." } else { "" };
                write!(
                    f,
                    "group {group}: waiting for the tasks of {} ({}{more}); to end the wait, \
                     report the drain as finished, kill the executor, or set drain_timeout",
                    crate::status_lines::executors(executors.len() as u64),
                    ids.join(", ")
                )
            }
            Self::RecordingStopped { error, .. } => write!(
                f,
                "cannot write the flight record, so recording has stopped: {error}"
            ),
        }
    }
}

fn describe_grant(grant: Grant) -> String {
    let memory = grant.memory.map(|bytes| {
        let size = binary(bytes);
        format!("{size} of memory, because earlier executors ran out of memory (more_memory)")
    });
    let disk = grant.disk.map(|percent| {
        let times = f64::from(percent) / 100.0;
        format!(
            "{times} times the template's disk space, because earlier executors ran out of disk \
             (more_disk)"
        )
    });
    let increases: Vec<String> = memory.into_iter().chain(disk).collect();
    match increases.is_empty() {
        true => "the template's resources again".to_owned(),
        false => increases.join(", and "),
    }
}

/// A warning for the operator. [`diagnostic`](Self::diagnostic) returns what happened, and
/// `Display` gives the message. Two warnings are equal if their fields and messages are.
#[derive(Clone, Debug, Eq)]
pub struct Warning {
    operation: Option<&'static str>,
    is_resolved: bool,
    message: String,
    diagnostic: Option<Box<Diagnostic>>,
}

impl Warning {
    /// Returns this warning as one about an operation that is being retried.
    #[must_use]
    pub fn with_operation(mut self, operation: Operation) -> Self {
        self.operation = Some(operation.description());
        self
    }

    /// Returns the operation that is being retried, such as `listing the pods`, or `None` for a
    /// one-time message.
    #[must_use]
    pub fn operation(&self) -> Option<&'static str> {
        self.operation
    }

    /// Returns `true` if a problem has ended, such as the failure of the [`operation`](Self::operation).
    #[must_use]
    pub fn is_resolved(&self) -> bool {
        self.is_resolved
    }

    /// Returns what happened. Every warning that a fleet emits has a diagnostic; one that was
    /// created from a `String` has none.
    #[must_use]
    pub fn diagnostic(&self) -> Option<&Diagnostic> {
        self.diagnostic.as_deref()
    }
}

impl PartialEq for Warning {
    fn eq(&self, other: &Self) -> bool {
        (self.operation, self.is_resolved, &self.message)
            == (other.operation, other.is_resolved, &other.message)
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<String> for Warning {
    /// Creates a one-time warning that is not tied to an operation.
    fn from(message: String) -> Self {
        Self {
            operation: None,
            is_resolved: false,
            message,
            diagnostic: None,
        }
    }
}

impl From<Diagnostic> for Warning {
    fn from(diagnostic: Diagnostic) -> Self {
        let (operation, is_resolved) = match diagnostic {
            Diagnostic::OperationFailed { operation, .. } => (Some(operation), false),
            Diagnostic::OperationRecovered { operation, .. } => (Some(operation), true),
            Diagnostic::LifetimeRestored => (None, true),
            _ => (None, false),
        };
        Self {
            operation: operation.map(Operation::description),
            is_resolved,
            message: diagnostic.to_string(),
            diagnostic: Some(Box::new(diagnostic)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runbook_lists_every_failure_message() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("docs page is readable");
        let message = Diagnostic::PodsRestricted.to_string();
        let (message, _) = message.split_once(": ").expect("message has a colon");
        assert!(page.contains(&format!("`{message}`")), "{message}");
        let operations = [
            Operation::List,
            Operation::Watch,
            Operation::Lease,
            Operation::ReadConflict,
        ];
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
        let cases = operations.into_iter().cycle().zip(failures);
        for (operation, failure) in cases.chain([(Operation::Lease, Failure::Server(404))]) {
            let message = Diagnostic::OperationFailed {
                operation,
                failure,
                message: None,
                on_jobs: false,
            }
            .to_string();
            let message = message
                .strip_suffix("; retrying")
                .expect("message has the retry suffix");
            for part in message.split(": ") {
                assert!(page.contains(&format!("`{part}`")), "{part}");
            }
        }
    }

    #[test]
    fn warning_fields_follow_the_diagnostic() {
        let fields = |diagnostic: Diagnostic| {
            let warning = Warning::from(diagnostic.clone());
            assert_eq!(warning.diagnostic(), Some(&diagnostic));
            assert_eq!(warning.to_string(), diagnostic.to_string());
            (warning.operation(), warning.is_resolved())
        };
        let (operation, failure) = (Operation::Lease, Failure::Forbidden);
        let lease = Some("keeping the lease");
        assert_eq!(
            fields(Diagnostic::OperationFailed {
                operation,
                failure,
                message: None,
                on_jobs: false,
            }),
            (lease, false)
        );
        assert_eq!(
            fields(Diagnostic::OperationRecovered {
                operation,
                on_jobs: false
            }),
            (lease, true)
        );
        assert_eq!(fields(Diagnostic::PodsRestricted), (None, false));
    }

    #[test]
    fn warning_equals_one_created_from_its_message() {
        let warning = Warning::from(Diagnostic::PodsRestricted);
        let from_message = Warning::from(warning.to_string());
        assert_eq!(from_message.diagnostic(), None);
        assert_eq!(from_message, warning);
        assert_ne!(Warning::from("other".to_owned()), warning);
    }
}
