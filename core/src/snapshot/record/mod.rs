//! The record of one executor: its pod, open write, engine state and lifecycle.

mod lifecycle;
mod pod;
mod write;

pub(crate) use self::{lifecycle::*, pod::*, write::*};

use crate::{
    config::{Config, EngineMode},
    input::{Grant, MemoryView},
    output::{Cause, Cut},
    plan::Class,
    rules::{
        service::reporters::Reporters,
        size::{PendingResize, ResizeBackoff},
        spot::Disruption,
        work::Worker,
    },
    types::{Group, Moment, Name, Revision, Stamp, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// The record of one executor. It is created by whichever comes first: a create request, an
/// observed pod, or a registration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Executor {
    pub group: Group,
    /// The hash of the template that the pod was created from.
    pub template: u64,
    pub pod: Pod,
    /// The node that the pod is or was on. A pod never moves to another node.
    pub node: Option<Name>,
    pub write: Write,
    pub engine: EngineState,
    #[serde(rename = "fate")]
    pub lifecycle: Lifecycle,
    /// END-1: the termination reason, fixed by the first observation that shows the end. Later
    /// observations do not change it.
    #[serde(rename = "verdict")]
    pub termination_reason: Option<Arc<TerminationReason>>,
    /// Details from pod observations, kept only while they may still be needed.
    #[serde(rename = "notes")]
    pub details: Option<Arc<PodDetails>>,
    /// Data that is stored only if the executor's group uses a feature that needs it.
    pub extra: Option<Arc<Extra>>,
    /// SPOT: why the executor is about to be lost. Once set, it does not change.
    pub disruption: Option<Disruption>,
    /// Whether an earlier incarnation created the executor.
    pub adopted: bool,
    /// FAIL-2: whether the executor has started successfully or was adopted while running. If so, a
    /// failure is not a startup failure.
    #[serde(rename = "proven")]
    pub was_healthy: bool,
    /// FAIL-1: whether the executor's end has been accounted for, so that a failure counts only
    /// once.
    #[serde(rename = "charged")]
    pub end_counted: bool,
    /// FAIL-2: whether the executor has been counted as ending before a successful start, for a
    /// cause that is not a failure.
    #[serde(rename = "owed")]
    pub early_end_counted: bool,
    /// FAIL-2: number of consecutive predecessors in this slot that exited successfully within
    /// `short_life`.
    #[serde(rename = "short_lives")]
    pub quick_exits: u8,
    /// ROLL: whether the executor was created from a template that the group no longer has.
    pub outdated: bool,
    /// ROLL: whether a rollout has stopped waiting for the executor to become ready.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
    /// SERVICE: whether the executor was already outdated when it was created.
    pub is_restored: bool,
    /// How the executor's template relates to the one in use (NEXT).
    #[serde(rename = "choice")]
    pub template_status: TemplateStatus,
    /// NEXT: when the wait for a node was restarted. That happens when the executor's template
    /// comes back into use, when it leaves a queue, and when it is adopted without a node, because
    /// it may have just left a queue.
    #[serde(rename = "waits_anew")]
    pub node_wait_restarted_at: Option<Stamp>,
    /// Whether the `Started` notice has been sent or is suppressed.
    #[serde(rename = "started_told")]
    pub started_reported: bool,
    /// Whether a delete has been issued. If so, the executor's end is attributed to this
    /// controller.
    pub delete_issued: bool,
    /// SHRINK-2: whether the engine's last report was that the executor is busy.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_busy: bool,
    /// FAIL-1: whether the executor's only task has already failed on another executor.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub runs_suspect: bool,
}

/// NEXT: how an executor's template relates to the one that its group uses for new executors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TemplateStatus {
    /// Whether the group uses a different template. If so, the executor is replaced when it has
    /// waited too long for a node.
    pub passed_over: bool,
    /// Whether the executor uses a fallback and is to be replaced once a preferred template is
    /// available.
    #[serde(rename = "replaced")]
    pub replace_when_possible: bool,
    /// Whether the executor's preemption, eviction or node loss has been counted against its
    /// template.
    #[serde(rename = "taken_back")]
    pub disruption_counted: bool,
    /// Whether the executor waits for a node only for `fallbacks_urgent_after`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_urgent: bool,
    /// MORE: whether no executor of the group has a node, which halves `more_memory_timeout`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_group_starved: bool,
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

impl Idle {
    /// Returns the state after a report. A repeated `idle` does not restart the idle time.
    pub fn after(before: Option<Self>, now: Time, keep: Option<i32>) -> Option<Self> {
        let since = before.map_or(now, |idle| idle.since);
        keep.map(|keep| Self { since, keep })
    }
}

/// Optional per-executor data for ROLL, CLAIM, SIZE, MORE, SPOT and WORK.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Extra {
    pub metrics: BTreeMap<Name, i64>,
    pub memory: Option<MemoryView>,
    /// MORE: the pod's own disk limit that the executor exceeded, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_limit: Option<u64>,
    /// SIZE: whether resizing is disabled, because the node cannot grant more memory or the server
    /// refused a resize.
    pub no_resize: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resize_backoff: Option<ResizeBackoff>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_resize: Option<PendingResize>,
    /// SIZE: the memory limit that all of the group's executors need, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_memory: Option<u64>,
    /// SIZE: with `more_memory_for_all`, the limit that the pod was created with, if it may return to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initial_memory: Option<u64>,
    /// SIZE: whether the executor is to return to `initial_memory`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_shrinking: bool,
    /// MORE: since when the executor's create has waited for quota that larger executors use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for_quota_since: Option<Time>,
    /// SPOT: the earliest time at which the cluster is known to end the executor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_by: Option<Time>,
    /// END-1: the deadline that has passed while the executor may have had a task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cut: Option<Cut>,
    /// POOL: until when the finished pod stays, unless its log is in use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retained_until: Option<Time>,
    /// POOL: whether a client is reading the pod's log.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_log_in_use: bool,
    /// The claims that the pod uses or will use.
    pub claims: Vec<Name>,
    /// MORE: the extra resources that the executor is created with, beyond its template.
    #[serde(default)]
    pub grant: Grant,
    /// MORE: when the executor was first requested with the memory in `grant`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub granted_at: Option<Time>,
    /// MORE: the environment variables that go with the memory in `grant`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub variables: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub worker: Worker,
    /// SERVICE: the programs in a pod of the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reporters: Option<Box<Reporters>>,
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

    /// Returns when the pod was created: the time of the create response, or else a time based on
    /// the server's clock.
    pub fn created_at(&self) -> Option<Moment> {
        match &self.pod {
            Pod::Seen(seen) => Some(seen.created_at),
            Pod::Unseen { response } => response.as_ref().map(|response| response.at.into()),
            Pod::Gone => None,
        }
    }

    /// Returns the pod's UID, taken from the create response or the first observation (SEE-3).
    pub fn uid(&self) -> Option<&Uid> {
        match &self.pod {
            Pod::Seen(seen) => Some(&seen.uid),
            Pod::Unseen { response } => response.as_ref()?.uid.as_ref(),
            Pod::Gone => None,
        }
    }

    /// Returns the pod's latest known revision, from the newest observation or else the create
    /// response.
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

    /// Returns whether the engine can use the executor: it has registered or, with `engine: none`,
    /// is running (SHRINK-2). So is a running worker of a service that may never report (SERVICE).
    /// No executor on an unreachable node is ready (SEE-1).
    pub fn is_ready(&self, config: &Config) -> bool {
        match config.engine {
            _ if self.is_unreachable() => false,
            EngineMode::Registering => {
                self.is_registered() || self.is_silent() && self.is_running()
            }
            EngineMode::None => self.is_running(),
        }
    }

    pub fn is_running(&self) -> bool {
        self.class() == Some(Class::Running)
    }

    pub fn is_finished(&self) -> bool {
        matches!(self.class(), Some(Class::Failed | Class::Succeeded))
    }

    /// GROW-6: returns whether the pod is waiting in a scheduling queue.
    pub fn is_queued(&self) -> bool {
        let seen = self.seen();
        seen.is_some_and(|seen| seen.startup_phase == Some(StartupPhase::Queued))
    }

    /// END-1: returns whether the pod is terminating and never had a node. Such a pod has not run
    /// and never will, however long a finalizer keeps it.
    pub fn is_terminating_unscheduled(&self) -> bool {
        let seen = self.seen();
        seen.is_some_and(|seen| seen.class == Class::Terminating && !seen.on_node)
    }

    pub fn has_ended(&self) -> bool {
        matches!(self.lifecycle, Lifecycle::Ended { .. })
    }

    /// GROW-1: returns whether the executor is draining, marked for deletion, disrupted,
    /// terminating or ended.
    pub fn is_leaving(&self) -> bool {
        let terminating = self.class() == Some(Class::Terminating);
        !matches!(self.lifecycle, Lifecycle::Wanted) || self.disruption.is_some() || terminating
    }

    /// GROW-1: returns whether the executor counts toward its group's target.
    pub fn counts(&self) -> bool {
        let finished = matches!(self.class(), None | Some(Class::Failed | Class::Succeeded));
        !finished && !self.is_leaving()
    }

    /// Returns `Ok` if the executor has started successfully (FAIL-2). Otherwise the error holds
    /// the time at which it will have, if that only requires waiting.
    pub fn started_successfully(&self, config: &Config, now: Time) -> Result<(), Option<Time>> {
        let healthy_at = match (config.engine, self.seen()) {
            (EngineMode::Registering, _) if self.is_ready(config) => return Ok(()),
            (EngineMode::None, Some(seen)) if self.is_ready(config) => {
                seen.since.after(config.failing.healthy_after)
            }
            _ => return Err(None),
        };
        match healthy_at <= now {
            true => Ok(()),
            false => Err(Some(healthy_at)),
        }
    }

    /// Returns whether the executor must be drained before deletion, because the engine may have
    /// given it work (SHRINK-2).
    pub fn needs_drain(&self, config: &Config) -> bool {
        config.engine == EngineMode::Registering && (self.is_in_use() || self.is_running())
    }

    /// Returns whether the engine has reported the executor as registered or busy.
    pub fn is_in_use(&self) -> bool {
        self.is_registered() || self.is_busy
    }

    /// Returns the executor's [`Extra`] data for modification, allocating it if necessary.
    pub fn extra_mut(&mut self) -> &mut Extra {
        Arc::make_mut(self.extra.get_or_insert_default())
    }

    pub fn claims(&self) -> &[Name] {
        self.extra.as_deref().map_or(&[], |extra| &extra.claims)
    }

    /// Returns the extra resources that the executor was created with (MORE).
    pub fn grant(&self) -> Grant {
        self.extra
            .as_deref()
            .map_or(Grant::default(), |extra| extra.grant)
    }

    pub fn metric(&self, name: &str) -> Option<i64> {
        self.extra.as_deref()?.metrics.get(name).copied()
    }

    /// END-3: returns whether there is neither a create response nor an observation of the pod, so
    /// that no revision is known for it.
    pub fn is_unconfirmed(&self) -> bool {
        matches!(self.pod, Pod::Unseen { response: None })
    }

    pub fn is_on_node(&self) -> bool {
        self.seen().is_some_and(|seen| seen.on_node)
    }

    /// Returns the cause of the executor's end, once that has been determined (END-1).
    pub fn end_cause(&self) -> Option<&Cause> {
        Some(&self.termination_reason.as_ref()?.cause)
    }

    /// Records a registration, unless the executor has registered before.
    pub fn register(&mut self, at: Time) {
        if !self.is_registered() {
            self.engine = EngineState::Registered { at, idle: None };
        }
    }

    pub fn idle(&self) -> Option<Idle> {
        match self.engine {
            EngineState::Registered { idle, .. } => idle,
            EngineState::Unknown => None,
        }
    }

    /// Marks a registered executor as idle with the priority `keep`, or as busy without one.
    pub fn set_idle(&mut self, now: Time, keep: Option<i32>) {
        self.is_busy &= keep.is_none();
        if let EngineState::Registered { idle, .. } = &mut self.engine {
            *idle = Idle::after(*idle, now, keep);
        }
    }

    /// Returns whether no response, observation or registration shows that the pod exists.
    pub fn is_requested(&self) -> bool {
        self.class() == Some(Class::Requested)
    }
}

impl Extra {
    /// The metric that SIZE uses: memory usage in bytes.
    pub const MEMORY: &str = "memory";
    /// The metric that MORE uses: how many of the executor's processes were killed for exceeding its
    /// memory limit.
    pub const OOM_KILLS: &str = "oom_kills";
    /// The metric that ROLL compares with `min_tasks`.
    pub const TASKS: &str = "tasks";
}
