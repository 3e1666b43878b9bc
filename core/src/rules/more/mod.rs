//! MORE: gives new executors more memory or disk after an executor has exceeded its own limit.

pub(crate) mod refused;
pub(crate) mod shared_quota;

use crate::{
    config::{GroupConfig, ResourceIncrease},
    ends,
    flight::encoding::stored_disk_limit,
    input::Grant,
    output::Cause,
    snapshot::{Executor, Reducer, Scope},
    types::{ExecutorId, Name, Time},
};
use serde::{Deserialize, Serialize};

/// The extra resources for a group's new executors. They apply only to the template with this hash,
/// so a new template starts at its own size. With `more_memory_for_all`, the memory applies to every
/// template.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ExtraResources {
    pub template: u64,
    pub grant: Grant,
}

/// The template's own size, as a percentage.
const BASE_PERCENT: u32 = 100;

/// The name in [`ends`] for an executor that exceeded its template's disk limit.
const OWN_DISK_LIMIT: &str = "own_disk_limit";

impl ResourceIncrease {
    /// Returns the next size after `previous` proved too small. At the maximum, that is the maximum
    /// again, because an earlier incarnation may have raised the size without saving it. Above the
    /// maximum, returns `None`, unless a resize (`resizes`) may have raised the executor that far.
    fn next_size(self, previous: u64, resizes: bool) -> Option<u64> {
        let next = u128::from(previous) * u128::from(self.percent) / u128::from(BASE_PERCENT);
        let next = u64::try_from(next).unwrap_or(u64::MAX).min(self.max);
        (next >= previous || resizes).then_some(next)
    }
}

impl ExtraResources {
    /// Returns the extra resources for a new executor created from `template`.
    pub fn grant(&self, group_config: &GroupConfig, template: u64) -> Grant {
        if template != self.template {
            return Grant {
                memory: self.memory_for_all(group_config),
                disk: None,
            };
        }
        Grant {
            memory: self.memory(group_config),
            disk: self.grant.disk.filter(|_| group_config.more_disk.is_some()),
        }
    }

    fn memory(&self, group_config: &GroupConfig) -> Option<u64> {
        Some(self.grant.memory?.min(group_config.more_memory?.max))
    }

    /// Returns the memory limit that every executor of the group needs, if there is one.
    pub fn memory_for_all(&self, group_config: &GroupConfig) -> Option<u64> {
        (self.memory(group_config)).filter(|_| group_config.more_memory_for_all)
    }

    /// Returns to the template's size. A memory size for all executors stays, because an engine
    /// such as Spark lowers its target to 0 while a task waits for a larger executor.
    pub fn reset(&mut self, is_for_all: bool) {
        let memory = self.grant.memory.filter(|_| is_for_all);
        *self = Self::default();
        self.raise_memory(memory);
    }

    /// Raises the extra resources for `template` to at least `grant`.
    pub fn raise(&mut self, group_config: &GroupConfig, template: u64, grant: Grant) {
        if template != self.template {
            let grant = self.grant(group_config, template);
            *self = Self { template, grant };
        }
        self.raise_memory(grant.memory);
        self.grant.disk = self.grant.disk.max(grant.disk);
    }

    /// Lowers the memory limit to at most `memory`. `None` is the template's limit.
    pub fn lower_memory(&mut self, memory: Option<u64>) {
        self.grant.memory = self.grant.memory.min(memory);
    }

    fn raise_memory(&mut self, memory: Option<u64>) {
        self.grant.memory = self.grant.memory.max(memory);
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Raises the resources for new executors if this executor ran out of memory or disk. Several
    /// executors that fail at the same size cause only one increase.
    pub(crate) fn raise_resources(&mut self, executor: &Executor, cause: &Cause) {
        let group_config = self.config.group(&executor.group);
        let memory = group_config
            .more_memory
            .filter(|_| *cause == Cause::OomKilled);
        let disk_exceeded = || {
            let reason = executor.termination_reason.as_ref();
            let end = reason.and_then(|reason| ends::of(cause, &reason.evidence));
            end.is_some_and(|end| end.name == OWN_DISK_LIMIT)
        };
        let extra = executor.extra.as_deref();
        let limit = extra.and_then(|it| it.disk_limit.or_else(|| stored_disk_limit(&it.metrics)));
        // A disk limit that is already at the maximum cannot be raised.
        let disk = (group_config.more_disk.filter(|_| disk_exceeded()))
            .filter(|more| limit.is_none_or(|limit| limit < more.max));
        if memory.is_none() && disk.is_none() {
            return;
        }
        if memory.is_some() {
            self.reconsider_refused_memory(&executor.group);
        }
        let previous = executor.granted_memory();
        let grant = Grant {
            memory: memory.zip(previous).and_then(|(more, previous)| {
                more.next_size(previous, group_config.resize.is_some())
            }),
            disk: disk.map(|more| {
                let previous = executor.grant().disk.unwrap_or(BASE_PERCENT);
                let next = u64::from(previous) * u64::from(more.percent) / u64::from(BASE_PERCENT);
                u32::try_from(next).unwrap_or(u32::MAX)
            }),
        };
        let Some(state) = self.groups.get_mut(&executor.group) else {
            return;
        };
        let newest = state.spec.as_ref().map(|spec| spec.template);
        if grant != Grant::default() && newest == Some(executor.template) {
            (state.extra_resources).raise(group_config, executor.template, grant);
        } else if group_config.more_memory_for_all && newest.is_some() {
            state.extra_resources.raise_memory(grant.memory);
        }
    }
}

impl Reducer<'_> {
    /// Applies the metric `oom_kills`. It is a counter, so that a repeated report has no effect.
    pub(crate) fn apply_oom_kills(&mut self, id: ExecutorId, name: &Name, count: i64) {
        self.change(id, |reducer, executor| {
            if count > executor.metric(name).unwrap_or(0) {
                executor.extra_mut().metrics.insert(name.clone(), count);
                reducer.raise_resources(executor, &Cause::OomKilled);
            }
        });
    }
}

impl Executor {
    /// Sets the extra resources that the executor is created with.
    pub fn set_grant(&mut self, group_config: &GroupConfig, now: Time, grant: Grant) {
        if grant == self.grant() {
            return;
        }
        let steps = group_config.more_memory_steps.iter();
        let reached = steps.filter(|step| Some(step.memory) <= grant.memory);
        let step = reached.max_by_key(|step| step.memory);
        let is_revocable = grant.memory.is_some() && group_config.more_memory_timeout.is_some();
        let extra = self.extra_mut();
        extra.grant = grant;
        extra.granted_at = is_revocable.then_some(now);
        extra.variables = step.map(|step| step.variables.clone()).unwrap_or_default();
    }

    /// Returns when the executor was first requested with its larger memory limit.
    pub fn granted_at(&self) -> Option<Time> {
        self.extra.as_deref()?.granted_at
    }
}
