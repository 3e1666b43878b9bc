//! SIZE: decides when an executor's memory limit is raised in place, and when that is taken back.
//! With `more_memory_for_all`, existing executors are also resized to their group's size (MORE).

use crate::{
    config::{Config, Resize},
    input::MemoryView,
    snapshot::{Executor, Extra, Reducer, Write, WriteKind},
    types::{Group, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The backoff of a failed resize, kept while the executor needs no resize.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ResizeBackoff {
    at: Time,
    tries: u8,
}

/// Returns how long a node may defer a resize, with `more_memory_for_all`. From Kubernetes 1.38 on,
/// the scheduler preempts other pods for it, so this outlasts their default grace period of 30
/// seconds. The resized pod does not show whether that happens.
fn resize_timeout(config: &Config) -> Span {
    match config.waits_for_preempted_pods() {
        true => Span::seconds(60),
        false => Span::seconds(30),
    }
}

/// A resize that is in the pod's spec, where it uses quota, but that the node has not granted.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum PendingResize {
    /// The node may grant it until this time.
    Until(Time),
    /// It is to be taken back.
    Expired,
    /// The server does not let it be taken back, as in Kubernetes 1.33.
    Permanent,
}

impl Executor {
    /// SIZE: returns the new memory limit in bytes if the executor needs a resize.
    pub fn resize_due(&self, config: &Config) -> Option<u64> {
        if let Some(extra) = self.extra.as_deref().filter(|extra| extra.is_shrinking) {
            let is_larger = |initial: &u64| extra.memory.is_some_and(|it| it.asked > *initial);
            let initial = extra.initial_memory.filter(is_larger);
            return initial.filter(|_| self.is_running() && !self.is_leaving());
        }
        if self.pending_resize() == Some(PendingResize::Expired) {
            let memory = self.extra.as_deref()?.memory?;
            return (self.is_running() && !self.is_leaving()).then_some(memory.limit);
        }
        let (extra, memory) = self.resizable()?;
        let by_usage = config.group(&self.group).resize.and_then(|resize| {
            let used = u128::try_from(*extra.metrics.get(Extra::MEMORY)?).ok()?;
            limit_for_usage(resize, used, memory.limit.into())
        });
        let new_limit = by_usage.max(extra.min_memory)?;
        (new_limit > memory.asked.max(memory.limit)).then_some(new_limit)
    }

    /// Returns the memory limit that the node has granted, which is what a quota counts.
    pub fn granted_memory(&self) -> Option<u64> {
        Some(self.extra.as_deref()?.memory?.limit)
    }

    /// Returns the executor's memory state, unless it cannot be resized.
    fn resizable(&self) -> Option<(&Extra, MemoryView)> {
        let extra = self.extra.as_deref().filter(|extra| !extra.no_resize)?;
        let memory = extra.memory.filter(|memory| !memory.infeasible)?;
        (self.is_running() && !self.is_leaving()).then_some((extra, memory))
    }

    /// SIZE: returns whether the executor has less memory than its group needs, and can be resized.
    pub fn is_below_min_memory(&self) -> bool {
        (self.resizable()).is_some_and(|(extra, memory)| extra.min_memory > Some(memory.limit))
    }

    /// SIZE: sets the memory limit that the executor needs, regardless of its own usage.
    pub fn set_min_memory(&mut self, limit: Option<u64>) {
        if self.extra.as_deref().and_then(|extra| extra.min_memory) != limit {
            let extra = self.extra_mut();
            extra.min_memory = limit;
            extra.is_shrinking &= limit.is_none();
        }
    }

    /// SIZE: returns the executor to the memory that it was created with.
    pub fn shrink(&mut self, config: &Config) {
        let extra = self.extra_mut();
        extra.is_shrinking = extra.initial_memory.is_some();
        self.update_resize_retry(config);
    }

    fn pending_resize(&self) -> Option<PendingResize> {
        self.extra.as_deref()?.pending_resize
    }

    /// SIZE: returns whether the pod has a resize that will be granted or taken back.
    pub fn has_pending_resize(&self) -> bool {
        (self.pending_resize()).is_some_and(|pending| pending != PendingResize::Permanent)
    }

    /// SIZE: starts or ends the wait for the node, after an observation of the pod.
    pub fn track_pending_resize(&mut self, config: &Config, now: Time) {
        let Some(memory) = self.extra.as_deref().and_then(|extra| extra.memory) else {
            return;
        };
        let pending = match self.pending_resize() {
            _ if memory.asked <= memory.limit || !takes_resizes_back(config, self) => None,
            None | Some(PendingResize::Until(_)) if memory.infeasible => {
                Some(PendingResize::Expired)
            }
            None => Some(PendingResize::Until(now.after(resize_timeout(config)))),
            known => known,
        };
        if pending != self.pending_resize() {
            self.extra_mut().pending_resize = pending;
        }
    }

    /// SIZE: returns when a resize that the node has not granted is taken back.
    pub fn resize_deadline(&self) -> Option<Time> {
        match self.pending_resize()? {
            PendingResize::Until(at) => Some(at),
            PendingResize::Expired | PendingResize::Permanent => None,
        }
    }

    /// SIZE: gives up a resize at its deadline. The executor is not resized again.
    pub fn expire_pending_resize(&mut self, config: &Config, now: Time) {
        if self.resize_deadline().is_some_and(|at| at <= now) {
            let extra = self.extra_mut();
            extra.pending_resize = Some(PendingResize::Expired);
            extra.no_resize = true;
            self.update_resize_retry(config);
        }
    }

    /// SIZE: records that the server has refused a resize, and would refuse a retry too.
    pub fn on_resize_refused(&mut self) {
        let extra = self.extra_mut();
        extra.no_resize = true;
        if std::mem::take(&mut extra.is_shrinking) {
            extra.initial_memory = None;
        }
        if extra.pending_resize == Some(PendingResize::Expired) {
            extra.pending_resize = Some(PendingResize::Permanent);
        }
    }

    /// SIZE: suspends the retry of a resize that is no longer needed, and resumes it when one is
    /// needed again. Otherwise, memory use that hovers around the threshold would bypass the backoff.
    pub fn update_resize_retry(&mut self, config: &Config) {
        let suspended = self.extra.as_deref().and_then(|extra| extra.resize_backoff);
        match (&self.write, suspended) {
            (
                &Write::Retry {
                    kind, at, tries, ..
                },
                _,
            ) if kind == WriteKind::Resize && self.resize_due(config).is_none() => {
                self.write = Write::None;
                self.extra_mut().resize_backoff = Some(ResizeBackoff { at, tries });
            }
            (Write::None, Some(ResizeBackoff { at, tries }))
                if self.resize_due(config).is_some() =>
            {
                self.write = Write::Retry {
                    kind: WriteKind::Resize,
                    at,
                    tries,
                    unclear: false,
                };
                self.extra_mut().resize_backoff = None;
            }
            _ => {}
        }
    }
}

impl Reducer<'_> {
    /// Returns those of `groups` whose size has changed, each with its new size.
    fn changed_sizes(&self, groups: &BTreeSet<Group>) -> Vec<(Group, Option<u64>)> {
        let changed = self.states_of(groups).filter_map(|(group, state)| {
            let limit = (state.extra_resources).memory_for_all(self.config.group(group));
            let limit = state.memory_sizes.cap(limit);
            (limit != state.min_memory).then(|| (group.clone(), limit))
        });
        changed.collect()
    }

    /// Calls [`Self::sync_min_memory`] if any group has `more_memory_for_all`.
    pub(crate) fn sync_min_memory_if_used(&mut self, groups: &BTreeSet<Group>) {
        let mut configs = self.config.every_group();
        if !self.changed_sizes(groups).is_empty() && configs.any(|it| it.more_memory_for_all) {
            self.sync_min_memory(groups);
        }
    }

    /// Updates the `min_memory` of the executors in each group whose size has changed.
    pub(crate) fn sync_min_memory(&mut self, groups: &BTreeSet<Group>) {
        for (group, limit) in self.changed_sizes(groups) {
            self.groups.change(&group, |state| state.min_memory = limit);
            for id in self.member_ids(&group) {
                self.change(id, |reducer, executor| {
                    executor.set_min_memory(limit);
                    executor.update_resize_retry(reducer.config);
                });
            }
        }
    }
}

/// Returns whether the executor's group resizes all executors at once, and may undo its growth.
fn takes_resizes_back(config: &Config, executor: &Executor) -> bool {
    let group = config.group(&executor.group);
    group.more_memory_for_all && group.more_memory_timeout.is_some()
}

/// Returns the next memory limit if `used` exceeds the threshold of `limit`.
fn limit_for_usage(resize: Resize, used: u128, limit: u128) -> Option<u64> {
    if used * 100 <= limit * u128::from(resize.threshold) {
        return None;
    }
    let new_limit = limit * (100 + u128::from(resize.percent)) / 100;
    let new_limit = u64::try_from(new_limit).unwrap_or(u64::MAX);
    Some(new_limit.min(resize.max.unwrap_or(u64::MAX)))
}
