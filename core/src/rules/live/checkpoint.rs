//! LIVE-2: saves the state that the next incarnation needs, and restores it.

use crate::{
    config::Config,
    input::{Checkpoint, DesiredGroup, Grant, GroupCheckpoint, LastFailure},
    rules::{
        cost::UsageMeter,
        fail::backoff::{Backoff, StartupFingerprint},
        gang::Gang,
        next::TemplateSelection,
        shrink::tasks::TaskReports,
    },
    snapshot::{GroupSet, GroupState, Reducer, Snapshot},
    types::{Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, mem::take, sync::Arc};

/// Changes whenever the content of [`Snapshot::checkpoint`] changes, ignoring the ages of failures
/// and backoffs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct CheckpointFingerprint {
    budget: (Moment, usize, bool),
    startup: Vec<(Group, StartupFingerprint)>,
    /// The parts of the checkpoint other than failures and backoffs.
    #[serde(default, rename = "facts")]
    other: Checkpoint,
}

impl Snapshot {
    /// LIVE-2: returns the state to save in the Lease for the next incarnation.
    pub(crate) fn checkpoint(&self, config: &Config) -> Checkpoint {
        let snapshot = self.indexed(config);
        let mut checkpoint = self.budget.checkpoint(self.now);
        let mut causes = Vec::from_iter(self.budget.halt_cause());
        for (group, state) in snapshot.groups_in(GroupSet::Saved) {
            let startup = &state.startup;
            startup.save(self.now, &config.failing, group, &mut checkpoint);
            causes.extend(startup.backoff.and(startup.last_failure.as_ref()));
        }
        causes.dedup();
        let causes = causes.into_iter().filter(|_| config.saves_causes());
        checkpoint.causes = Vec::from_iter(causes.map(|failure| LastFailure {
            at: None,
            ..LastFailure::clone(failure)
        }));
        snapshot.save_groups(config, &mut checkpoint);
        checkpoint
    }

    pub(super) fn checkpoint_fingerprint(&self, config: &Config) -> CheckpointFingerprint {
        let (snapshot, mut other) = (self.indexed(config), Checkpoint::default());
        snapshot.save_groups(config, &mut other);
        let groups = snapshot.groups_in(GroupSet::Saved);
        let startup = groups.map(|(group, state)| (group.clone(), state.startup.fingerprint()));
        CheckpointFingerprint {
            budget: self.budget.fingerprint(),
            startup: startup
                .filter(|(_, fingerprint)| *fingerprint != StartupFingerprint::default())
                .collect(),
            other,
        }
    }

    /// LIVE-2: adds the state other than failures to the checkpoint.
    fn save_groups(&self, config: &Config, memory: &mut Checkpoint) {
        let groups = self.groups_in(GroupSet::Saved);
        let groups =
            groups.map(|(group, state)| (group.clone(), state.checkpoint(config, group, self.now)));
        memory.groups = groups.collect();
        memory.never_worked = self.track_record.awaits_work(config);
        memory.worked.clone_from(&self.track_record.templates);
        memory.had_task = self.has_had_task();
        self.save_usage(memory);
        let groups = &mut memory.groups;
        groups.retain(|_, memory| *memory != GroupCheckpoint::default());
        memory.asleep = self.suspended_targets();
        self.save_orders(config, memory);
    }

    /// LIVE-2: restores that per-group state from an earlier incarnation's checkpoint.
    fn restore_groups(&mut self, config: &Config, memory: &Checkpoint) {
        self.restore_usage(memory);
        for (group, memory) in &memory.groups {
            if memory.largest > 0 {
                let state = self.groups.get_or_new(group);
                state.largest_target = state.largest_target.max(memory.largest);
            }
            let unwanted =
                self.desired_known && !self.groups.matches(group, |it| it.spec.is_some());
            if !unwanted {
                let state = self.state.groups.get_or_new(group);
                if memory.grant != Grant::default() {
                    (state.extra_resources).raise(
                        config.group(group),
                        memory.template,
                        memory.grant,
                    );
                }
                state.gang = Gang::restore(self.state.now, memory);
            }
        }
    }
}

impl GroupState {
    /// Returns `false` if a checkpoint has nothing to save for the group until its state changes.
    pub(crate) fn may_have_checkpoint(&self) -> bool {
        self.failures > 0
            || self.startup.fingerprint() != StartupFingerprint::default()
            || (self.extra_resources.template, self.extra_resources.grant) != Default::default()
            || self.tally.billable > 0
            || !self.used.usage.is_none()
            || self.gang != Gang::default()
    }

    /// LIVE-2: returns the group's state to save for the next incarnation, other than its failures.
    fn checkpoint(&self, config: &Config, group: &str, now: Time) -> GroupCheckpoint {
        // Save the largest target only if it exceeds the current spec, which the next driver's
        // engine will send again.
        let known = |spec: &DesiredGroup| spec.maximum.unwrap_or(spec.target);
        let known = self.spec.as_ref().map_or(0, known);
        let largest = Some(self.maximum()).filter(|maximum| self.failures > 0 && *maximum > known);
        let mut memory = GroupCheckpoint {
            template: self.extra_resources.template,
            grant: self.extra_resources.grant,
            usage: self.usage_at(config, group, now).usage,
            largest: largest.unwrap_or(0),
            ..GroupCheckpoint::default()
        };
        self.gang.save(now, &mut memory);
        memory
    }

    /// Clears the state that a checkpoint is about to replace. Extra resources are kept, because
    /// they are still needed (MORE).
    fn reset_for_restore(&mut self) {
        self.failures = 0;
        // Keep the record of what was reported, because the engine still knows it.
        self.startup.reported_probe_at = take(&mut self.startup).reported_probe_at;
        self.gang = Gang::default();
        // NEXT: another controller may have switched to a different template.
        self.templates = TemplateSelection::default();
    }
}

impl Reducer<'_> {
    /// LIVE-2: restores the previous incarnation's checkpoint. It replaces any state from an
    /// earlier time that this controller held the lease.
    pub(super) fn restore_checkpoint(&mut self, memory: &Checkpoint) {
        let (config, now) = (self.config, self.now);
        // COST: checkpoints from older driver versions contain no usage.
        let counted = memory.counted.is_some();
        self.change_groups(|_, state| {
            state.reset_for_restore();
            if counted {
                state.used = UsageMeter::starting_at(now);
            }
        });
        self.budget.restore(config, now, memory);
        if self.leadership.incarnation > 1 && !memory.never_worked {
            self.record_work();
        }
        for template in &memory.worked {
            self.track_record.record_template(config, *template);
        }
        if memory.had_task {
            self.task_reports = TaskReports::Inherited;
        }
        for (group, _) in &memory.failures {
            self.groups.get_or_new(group).failures += 1;
        }
        for (group, age) in &memory.startup_failures {
            let startup = &mut self.groups.get_or_new(group).startup;
            let at = Moment::from(now).before(Span(*age));
            startup.failures.0.push_back(at);
        }
        for (group, backoff) in &memory.backoffs {
            let startup = &mut self.groups.get_or_new(group).startup;
            startup.backoff = Some(Backoff::restore(now, backoff));
        }
        for failure in &memory.causes {
            if let Some(state) = self.groups.get_mut(&failure.group) {
                state.startup.last_failure = Some(Arc::new(failure.clone()));
            }
        }
        self.snapshot.restore_groups(self.config, memory);
        // If the fleet is suspended as idle here but not in the checkpoint, use empty saved
        // targets, so that any nonzero target resumes it.
        let wake_targets = self.idle_state.asleep.then(BTreeMap::new);
        self.idle_state.saved_targets = memory.asleep.clone().or(wake_targets);
        for id in self.ids_where(|_| true) {
            if counted {
                self.accrue_adopted_usage(config, id);
            }
            self.sync_lifecycle(id);
            // FAIL-2: re-evaluate the executor, because a probe may have started successfully since
            // the checkpoint was written.
            self.change(id, |_, _| ());
        }
        self.restore_removals(memory);
        self.refresh_groups();
    }
}
