//! What is remembered of one executor: its pod, its open write, the engine's facts and its fate.

mod lifecycle;
mod pod;
mod resize;
mod start_deadline;
mod write;

pub(crate) use self::{
    lifecycle::{DeferredRequest, Disruption, Lifecycle, TerminationReason},
    pod::{ContainerError, ContainerReport, CreateResponse, Pod, PodDetails, Seen, StartupPhase},
    start_deadline::StartDeadline,
    write::{Sent, Write, WriteKind},
};

use crate::{
    config::{Config, EngineMode},
    input::{Grant, MemoryView, PodView},
    plan::Class,
    types::{Group, Moment, Name, Revision, Stamp, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// One executor, made by whichever speaks first: a create, a pod, or a registration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Executor {
    pub group: Group,
    /// The hash of the template that its pod is made from.
    pub template: u64,
    pub pod: Pod,
    /// The node that its pod is, or was, on: a pod never changes it.
    pub node: Option<Name>,
    pub write: Write,
    pub engine: EngineState,
    #[serde(rename = "fate")]
    pub lifecycle: Lifecycle,
    /// END-1: the cause, once a view of the pod has settled it; not changed by later ones.
    #[serde(rename = "verdict")]
    pub termination_reason: Option<Arc<TerminationReason>>,
    /// What the pod's views said beside its class, as far as something may still ask for it.
    #[serde(rename = "notes")]
    pub details: Option<Arc<PodDetails>>,
    /// What is kept only of executors whose group has a use for it.
    pub extra: Option<Arc<Extra>>,
    /// SPOT: it will soon be lost, and why; once known, it stays so.
    pub disruption: Option<Disruption>,
    /// It was made by an earlier incarnation.
    pub adopted: bool,
    /// FAIL-2: it had started well, or was adopted running: its failure is no startup failure.
    #[serde(rename = "proven")]
    pub was_healthy: bool,
    /// FAIL-1: its failure is counted.
    #[serde(rename = "charged")]
    pub end_counted: bool,
    /// FAIL-2: it goes before it has started well, through nobody's fault, and that is counted.
    #[serde(rename = "owed")]
    pub early_end_counted: bool,
    /// FAIL-2: so many in a row have left its place before it, each after a short life that ended well.
    #[serde(rename = "short_lives")]
    pub quick_exits: u8,
    /// ROLL: it was made from another template than its group's.
    pub outdated: bool,
    /// NEXT.
    #[serde(rename = "choice")]
    pub template_status: TemplateStatus,
    /// NEXT: since when its own template is in use again, or a queue has let it go, as it may have before it was adopted: how
    /// long it has no node counts from then.
    #[serde(rename = "waits_anew")]
    pub node_wait_restarted_at: Option<Stamp>,
    /// `Started` was told, or will not be.
    #[serde(rename = "started_told")]
    pub started_reported: bool,
    /// A delete was issued at least once: an end after that is our doing.
    pub delete_issued: bool,
}

/// NEXT: how an executor's template stands to the one that new executors of its group are made from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TemplateStatus {
    /// Another one is in use, or it is none of the group's: without a node for long, it gives way.
    pub passed_over: bool,
    /// It is a fallback, and to be replaced once a better one is to be had.
    #[serde(rename = "replaced")]
    pub replace_when_possible: bool,
    /// It was taken back, and that is counted.
    #[serde(rename = "taken_back")]
    pub disruption_counted: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum EngineState {
    #[default]
    Unknown,
    Registered {
        at: Time,
        idle: Option<Idle>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Idle {
    pub since: Time,
    pub keep: i32,
}

/// What ROLL, CLAIM and SIZE look at.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Extra {
    pub metrics: BTreeMap<Name, i64>,
    pub memory: Option<MemoryView>,
    /// SIZE: its node can't grant more, or the server will not have it.
    pub no_resize: bool,
    /// The claims that its pod uses, or is to use.
    pub claims: Vec<Name>,
    /// MORE: what it is made with beyond what its template says.
    #[serde(default)]
    pub grant: Grant,
}

impl Executor {
    pub fn new(group: Group, template: u64) -> Self {
        Self {
            group,
            template,
            ..Self::default()
        }
    }

    pub fn class(&self) -> Option<Class> {
        match &self.pod {
            Pod::Gone => None,
            Pod::Seen(seen) => Some(seen.class),
            Pod::Unseen { response: None } if !self.is_registered() => Some(Class::Requested),
            Pod::Unseen { .. } => Some(Class::Created),
        }
    }

    pub fn seen(&self) -> Option<&Seen> {
        match &self.pod {
            Pod::Seen(seen) => Some(seen),
            Pod::Unseen { .. } | Pod::Gone => None,
        }
    }

    /// When its pod was made: by the answer to its create, or the server's clock.
    pub fn created_at(&self) -> Option<Moment> {
        match &self.pod {
            Pod::Seen(seen) => Some(seen.created_at),
            Pod::Unseen { response } => response.as_ref().map(|response| response.at.into()),
            Pod::Gone => None,
        }
    }

    /// The UID of its pod, by its create's answer or its first sight (SEE-3).
    pub fn uid(&self) -> Option<&Uid> {
        match &self.pod {
            Pod::Seen(seen) => Some(&seen.uid),
            Pod::Unseen { response } => response.as_ref()?.uid.as_ref(),
            Pod::Gone => None,
        }
    }

    /// The revision that its pod is known at: by its newest view, or by its create's answer.
    pub fn revision(&self) -> Option<Revision> {
        match &self.pod {
            Pod::Seen(seen) => Some(seen.revision),
            Pod::Unseen { response } => response.as_ref()?.revision,
            Pod::Gone => None,
        }
    }

    pub fn is_registered(&self) -> bool {
        matches!(self.engine, EngineState::Registered { .. })
    }

    /// Registered; with no engine, running counts as that (SHRINK-2).
    pub fn is_ready(&self, config: &Config) -> bool {
        match config.engine {
            EngineMode::Registering => self.is_registered(),
            EngineMode::None => self.is_running(),
        }
    }

    pub fn is_running(&self) -> bool {
        self.class() == Some(Class::Running)
    }

    pub fn is_finished(&self) -> bool {
        matches!(self.class(), Some(Class::Failed | Class::Succeeded))
    }

    /// GROW-6: it waits for its turn.
    pub fn is_queued(&self) -> bool {
        let seen = self.seen();
        seen.is_some_and(|seen| seen.startup_phase == Some(StartupPhase::Queued))
    }

    /// END-1: it goes, and never had a node. Nothing of it has run, nor will, for however long a finalizer holds its pod.
    pub fn is_terminating_unscheduled(&self) -> bool {
        let seen = self.seen();
        seen.is_some_and(|seen| seen.class == Class::Terminating && !seen.on_node)
    }

    pub fn has_ended(&self) -> bool {
        matches!(self.lifecycle, Lifecycle::Ended { .. })
    }

    /// GROW-1.
    pub fn is_leaving(&self) -> bool {
        let terminating = self.class() == Some(Class::Terminating);
        !matches!(self.lifecycle, Lifecycle::Wanted) || self.disruption.is_some() || terminating
    }

    /// GROW-1.
    pub fn counts(&self) -> bool {
        let finished = matches!(self.class(), None | Some(Class::Failed | Class::Succeeded));
        !finished && !self.is_leaving()
    }

    /// Whether it has started well (FAIL-2), and if not yet, when it will have by time alone.
    pub fn started_successfully(&self, config: &Config, now: Time) -> Result<(), Option<Time>> {
        let healthy_at = match (config.engine, self.seen()) {
            (EngineMode::Registering, _) if self.is_registered() => return Ok(()),
            (EngineMode::None, Some(seen)) if seen.class == Class::Running => {
                seen.since.after(config.failing.healthy_after)
            }
            _ => return Err(None),
        };
        match healthy_at <= now {
            true => Ok(()),
            false => Err(Some(healthy_at)),
        }
    }

    /// Whether letting it go takes a drain: the engine may have given it work (SHRINK-2).
    pub fn needs_drain(&self, config: &Config) -> bool {
        config.engine == EngineMode::Registering && (self.is_registered() || self.is_running())
    }

    /// Changes what is kept beside.
    pub fn with_extra(&mut self, change: impl FnOnce(&mut Extra)) {
        change(Arc::make_mut(self.extra.get_or_insert_default()));
    }

    pub fn claims(&self) -> &[Name] {
        self.extra.as_deref().map_or(&[], |extra| &extra.claims)
    }

    /// MORE.
    pub fn grant(&self) -> Grant {
        self.extra
            .as_deref()
            .map_or(Grant::default(), |extra| extra.grant)
    }

    pub fn metric(&self, name: &str) -> Option<i64> {
        self.extra.as_deref()?.metrics.get(name).copied()
    }

    /// END-3: revisions say nothing of it.
    pub fn is_unconfirmed(&self) -> bool {
        matches!(self.pod, Pod::Unseen { response: None })
    }
}

impl Extra {
    /// The metric that SIZE looks at, in bytes.
    pub const MEMORY: &str = "memory";
    /// The metric that ROLL's `min_tasks` looks at.
    pub const TASKS: &str = "tasks";
}

/// An executor that has registered, and of which nothing else is known. What the engine says of it then is kept until
/// its pod is seen.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct EarlyRegistration {
    /// When it registered.
    pub at: Time,
    pub idle: Option<Idle>,
    pub disrupted: Option<(Disruption, Option<Time>)>,
    pub metrics: BTreeMap<Name, i64>,
    /// What the engine asked for.
    #[serde(rename = "then")]
    pub deferred: Option<DeferredRequest>,
}

/// All that is known of an executor that is forgotten, or was not taken in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Tombstone {
    pub uid: Option<Uid>,
    pub revision: Option<Revision>,
    pub at: Time,
    /// What comes after it under that name is a ghost, not one that nobody knows.
    pub ours: bool,
    /// It was not seen going, and this is how it was shown last.
    #[serde(rename = "shown")]
    pub last_view: Option<Arc<PodView>>,
}
