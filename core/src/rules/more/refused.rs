//! MORE: returns a group to the last memory size that worked, if the cluster has no place for the
//! larger one.

use crate::{
    config::{Config, GroupConfig},
    input::Grant,
    plan::{Class, MemoryRefusal, RefusedMemory},
    snapshot::{Executor, GroupState, Reducer, Scope, Seen, keys_where},
    types::{ExecutorId, Group, Name, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// How long a quota must refuse a larger executor after the last pod has freed some of it. The usage
/// may still include that pod.
const QUOTA_TIMEOUT: Span = Span::seconds(3);
/// Number of sizes that a group remembers. The smallest ones are dropped first.
const MAX_WORKING_SIZES: usize = 8;

/// The sizes above the template's that the cluster has accepted or refused for a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MemorySizes {
    /// The memory limits with which an executor has been scheduled.
    working: BTreeSet<u64>,
    pub refused: Option<RefusedMemory>,
    /// With `more_memory_for_all`, the limit of the last executor that was created without extra memory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub of_template: Option<u64>,
    /// Whether the group has executors, and none of them has a node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_starved: bool,
}

impl MemorySizes {
    /// Lowers a memory limit to what the cluster accepts. `None` is the template's limit.
    pub fn cap(&self, memory: Option<u64>) -> Option<u64> {
        match &self.refused {
            Some(refused) => memory.min(refused.instead),
            None => memory,
        }
    }
}

impl GroupState {
    /// Returns the extra resources for a new executor created from `template`.
    pub fn grant(&self, group_config: &GroupConfig, template: u64) -> Grant {
        let grant = self.extra_resources.grant(group_config, template);
        let steps = group_config.more_memory_steps.iter();
        let requested = steps.map(|step| step.memory).max();
        Grant {
            memory: self.memory_sizes.cap(grant.memory.max(requested)),
            ..grant
        }
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Records that the executor's size works, because its pod has a node.
    pub(crate) fn record_working_size(&mut self, executor: &Executor) {
        if let Some(memory) = executor.revocable_memory(self.config)
            && let Some(state) = self.groups.get_mut(&executor.group)
        {
            let working = &mut state.memory_sizes.working;
            working.insert(memory);
            if working.len() > MAX_WORKING_SIZES {
                working.pop_first();
            }
        }
    }

    /// Records the limit of a pod that is seen for the first time. An adopted pod may have grown.
    pub(crate) fn record_initial_memory(&mut self, executor: &mut Executor) {
        if let Some(limit) = executor.granted_memory().filter(|_| !executor.adopted)
            && let Some(state) = self.groups.get_mut(&executor.group)
        {
            executor.extra_mut().initial_memory = Some(limit);
            if executor.grant().memory.is_none() {
                state.memory_sizes.of_template = Some(limit);
            }
        }
    }

    /// Stops giving new executors the size of this one.
    pub(crate) fn refuse_memory(
        &mut self,
        executor: &Executor,
        why: MemoryRefusal,
        message: Option<&Name>,
    ) {
        let retry_at = self.now.after(self.config.failing.backoff_max);
        if let Some(memory) = executor.revocable_memory(self.config)
            && let Some(state) = self.groups.get_mut(&executor.group)
            && state.memory_sizes.cap(Some(memory)) == Some(memory)
        {
            let sizes = &mut state.memory_sizes;
            sizes.refused = Some(RefusedMemory {
                memory,
                instead: sizes.working.range(..memory).next_back().copied(),
                why,
                message: message.cloned(),
                retry_at,
            });
        }
    }

    /// Handles a new need for more memory. If the last refusal is old enough, the group may grow
    /// again, starting from the size in use.
    pub(crate) fn reconsider_refused_memory(&mut self, group: &Group) {
        let now = self.now;
        let is_due = |refused: &mut RefusedMemory| refused.retry_at <= now;
        if let Some(state) = self.groups.get_mut(group)
            && let Some(refused) = state.memory_sizes.refused.take_if(is_due)
        {
            state.extra_resources.lower_memory(refused.instead);
        }
    }
}

impl Reducer<'_> {
    /// Updates how long larger executors wait for a node, in each group that has lost its last
    /// scheduled executor or has one again.
    pub(crate) fn sync_starvation(&mut self, groups: &BTreeSet<Group>) {
        let changed = keys_where(self.states_of(groups), |group, state| {
            let (config, tally) = (self.config.group(group), &state.tally);
            let is_starved = config.more_memory.and(config.more_memory_timeout).is_some()
                && tally.unscheduled > 0
                && tally.unscheduled + tally.create_in_flight + tally.create_retrying
                    >= tally.counting;
            is_starved != state.memory_sizes.is_starved
        });
        if changed.is_empty() || !self.config.every_group().any(|it| it.more_memory.is_some()) {
            return;
        }
        for group in changed {
            self.groups.change(&group, |state| {
                state.memory_sizes.is_starved = !state.memory_sizes.is_starved;
            });
            self.compare_templates(&group);
        }
    }

    /// Handles a create that the server has rejected. Returns whether the executor was larger than
    /// its template, in which case the create is worth a retry with less memory.
    pub(crate) fn refuse_rejected_memory(&mut self, id: ExecutorId, message: &Name) -> bool {
        let was_larger = self.with_executor(id, |reducer, executor| {
            reducer.refuse_memory(executor, MemoryRefusal::Rejected, Some(message));
            executor.revocable_memory(reducer.config).is_some()
        });
        was_larger == Some(true)
    }

    /// Handles a create that has exceeded a quota.
    pub(crate) fn refuse_memory_over_quota(&mut self, id: ExecutorId, message: &Name) {
        // The server lists the exceeded resources after this word.
        let lacks_another_resource = message.contains("requested:") && !message.contains("memory=");
        let Some(executor) = self.executors.get(&id).filter(|_| !lacks_another_resource) else {
            return;
        };
        let timeout = self.config.group(&executor.group).more_memory_timeout;
        let Some((timeout, since)) = timeout.zip(executor.granted_at()) else {
            return;
        };
        let state = self.groups.get(&executor.group);
        let updated_at = state.and_then(|state| state.quota_updated_at);
        let unchanged_since = updated_at.map_or(since, |at| at.max(since));
        let is_settled = self.now.since(unchanged_since) >= QUOTA_TIMEOUT;
        if self.now.since(since) >= timeout
            || (is_settled && !self.will_free_quota(&executor.group))
        {
            self.with_executor(id, |reducer, executor| {
                reducer.refuse_memory(executor, MemoryRefusal::Quota, Some(message));
            });
        }
    }

    /// Returns whether one of the group's pods is stopping, or has a resize that may be taken back.
    fn will_free_quota(&self, group: &Group) -> bool {
        let state = self.groups.get(group);
        let mut executors = self.executors.values();
        state.is_some_and(|state| state.tally.stopping > 0)
            || executors.any(|executor| {
                executor.group == *group
                    && (executor.has_pending_resize() || executor.is_stopping_sidecars())
            })
    }
}

impl Executor {
    /// Returns whether the executor has finished, and its deleted pod still runs other containers.
    fn is_stopping_sidecars(&self) -> bool {
        let is_stopping = |seen: &Seen| seen.deleting.is_some() && !seen.all_containers_done;
        self.is_finished() && self.seen().is_some_and(is_stopping)
    }

    /// Returns the executor's memory limit if it is above the template's, and the group may return
    /// to a smaller one.
    pub fn revocable_memory(&self, config: &Config) -> Option<u64> {
        let memory = self.extra.as_deref()?.grant.memory?;
        (config.group(&self.group).more_memory_timeout).map(|_| memory)
    }

    /// Returns when the executor is replaced because it may be too large to get a node.
    pub fn memory_wait_deadline(&self, config: &Config) -> Option<Time> {
        let seen = self.seen()?;
        // The pod does not show whether an earlier incarnation has enlarged it.
        let may_be_larger = self.adopted || self.granted_at().is_some();
        if seen.class != Class::Pending || seen.on_node || !may_be_larger {
            return None;
        }
        let group = config.group(&self.group);
        let timeout = group.more_memory.and(group.more_memory_timeout)?;
        if self.is_registered() || self.is_leaving() {
            return None;
        }
        // All work stands still, and may have timeouts of its own.
        let is_starved = self.template_status.is_group_starved && !self.adopted;
        let timeout = match is_starved {
            true => Span(timeout.0 / 2),
            false => timeout,
        };
        // GANG: the smaller size needs time to start before the group releases its executors.
        let before_release = group.minimum.map(|minimum| Span(minimum.within.0 / 2));
        let timeout = before_release.map_or(timeout, |limit| limit.min(timeout));
        let own = seen.created_at.after(timeout);
        // NEXT: the other templates are tried first, unless the group has no executor to wait with.
        // A pod of the last one may be deleted for a probe
        // at its deadline, so the size has to be given up by then.
        match self.node_wait_deadline(config) {
            None => Some(own),
            Some(_) if !group.is_last_fallback(self.template) => {
                (is_starved && !self.template_status.passed_over).then_some(own)
            }
            // A short wait says nothing about the size.
            Some(_) if self.template_status.is_urgent => Some(own),
            Some(next) => Some(own.min(next)),
        }
    }
}
