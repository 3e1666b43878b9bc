//! The inputs of a [`FleetOperator`](super::FleetOperator), apart from its controller's snapshot.

use super::{contact::Habit, sigterm::Declared};
use crate::{
    observed::UrlId,
    types::{Name, Span, Uid},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The parts of a Fleet's spec and of the operator's options that decisions use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[allow(
    clippy::struct_excessive_bools,
    reason = "the settings are independent"
)]
pub struct Spec {
    /// The hash of the current template.
    pub template: u64,
    /// The hash of the template that replaces lost outdated workers.
    pub previous_template: Option<u64>,
    /// A hash of the probe, if the spec has one.
    pub probe: Option<u64>,
    /// Whether the workers finish their tasks on SIGTERM.
    pub drains_on_sigterm: bool,
    /// The limit of every drain.
    pub busy_timeout: Option<Span>,
    /// The limit of a drain for which an eviction waits.
    pub eviction_timeout: Option<Span>,
    /// The administrator's limit of such a drain.
    pub max_eviction_timeout: Option<Span>,
    /// How the workers are protected from evictions.
    pub method: Method,
    /// Whether a pod of the template can start on a marked node.
    pub ignores_marks: bool,
    /// Whether the controller maintains the annotations for node autoscalers.
    pub protects_busy: bool,
    /// The address to which new workers report.
    pub url: Option<UrlId>,
}

impl Spec {
    /// Returns the spec's declaration about SIGTERM.
    #[must_use]
    pub fn declared(&self) -> Declared {
        Declared {
            template: self.template,
            drains_on_sigterm: self.drains_on_sigterm,
        }
    }
}

/// How a Fleet's workers are protected from evictions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Method {
    /// The webhook turns an eviction into a drain.
    Webhook,
    /// A budget blocks all evictions, and the operator moves the workers off marked nodes.
    StandingBudget,
    /// An eviction interrupts the task.
    #[default]
    None,
}

/// Whether a Fleet's object exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Existence {
    /// The Fleet exists, with this UID.
    Present(Uid),
    /// The Fleet is deleted, so its workers drain.
    Deleted,
    /// The Fleet is deleted with `--cascade=orphan`, so its workers stay without owners.
    Orphaned,
}

/// The knowledge about a Fleet that outlasts an operator. If the Fleet's status loses it, the labels
/// of the pods still protect busy workers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Memory {
    /// The templates whose workers report.
    pub reporting: BTreeSet<u64>,
    /// The templates whose workers are probed.
    pub probed: BTreeSet<u64>,
    /// The templates whose workers finish their tasks on SIGTERM.
    pub sigterm: BTreeSet<u64>,
    /// Whether the workers of each template report during their tasks.
    pub habits: BTreeMap<u64, Habit>,
    /// Whether the pods are annotated so that node autoscalers may evict them.
    pub allows_evictions: bool,
}

/// The state that an earlier operator has left.
#[derive(Clone, Debug, Default)]
pub struct Inherited {
    /// Its memory.
    pub memory: Memory,
    /// The declaration in its last spec.
    pub declared: Option<Declared>,
    /// Whether it may have created a budget.
    pub may_have_budget: bool,
    /// If it had version 0.1, whose pods have no state label: whether all workers were ready.
    pub legacy: Option<bool>,
}

/// The result of a watch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Listed<T> {
    /// The first list has not finished.
    #[default]
    Unknown,
    /// The server has refused the list, with this message.
    Forbidden(String),
    /// The current state.
    Known(T),
}

/// Why a node's pods have to leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    /// The node is cordoned, or an autoscaler has chosen it. Its drain can wait for tasks.
    Draining,
    /// The node is about to be lost, as after a spot notice.
    Doomed,
}

/// The pods that the operator's budget covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coverage {
    /// All pods of the Fleet.
    All,
    /// The pods that drain for an eviction. They have replacements, but Karpenter starts a node for
    /// them too unless their budget has `maxUnavailable: 0`.
    Evicted,
}

/// The disruption budgets that concern a Fleet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Budgets {
    /// The operator's budget, if it exists.
    pub own: Option<Coverage>,
    /// Whether that budget's spec or owner differs from those of a new one.
    pub is_altered: bool,
    /// Whether a user's budget has the name that the operator needs.
    pub is_name_taken: bool,
    /// The name of a user's budget that selects the Fleet's pods.
    pub other: Option<String>,
}

/// The state of the objects around a Fleet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Surroundings {
    /// The marked nodes.
    pub nodes: Listed<Arc<BTreeMap<Name, Mark>>>,
    /// The budgets.
    pub budgets: Listed<Budgets>,
    /// Whether the API server asks the webhook about the Fleet's workers, if that is known.
    pub webhook: Option<Result<(), String>>,
    /// The UID of an object that exists for as long as the operator is installed.
    pub installation: Option<Uid>,
}

/// The result of a [`Write`](super::Write).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Written {
    /// The write has taken effect.
    Done,
    /// The object has changed or is gone.
    Outdated,
    /// The server has refused the write with this message, as it will do again.
    Refused(String),
    /// The write has failed with this message, and may have taken effect.
    Failed(String),
}

impl Written {
    /// Returns the message of an error.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        match self {
            Self::Refused(message) | Self::Failed(message) => Some(message),
            Self::Done | Self::Outdated => None,
        }
    }
}
