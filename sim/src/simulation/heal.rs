//! The final phase of a run: heals all faults, waits for the fleet to converge, and checks the
//! result.

use super::{Simulation, network::ScheduledEvent};
use crate::{
    coverage::Coverage,
    invariants::{ConvergedFleet, Fact, Violation, unconverged_reason},
};
use evenkeel::{
    api::labels,
    core::{
        Controller, Group, Name, Span, Time,
        input::{DesiredChange, KillReason},
        observed::Input,
        plan::Unmet,
    },
};
use std::collections::BTreeMap;

/// Interval between checks for convergence.
const POLL_INTERVAL: Span = Span::seconds(5);
/// A fleet that replaces executors because of their age must converge at least once within this
/// time.
const MAX_ROLLOUT_TIME: Span = Span::seconds(3600);
/// Time for delayed consequences of faults to appear. For example, the pods of a lost node are
/// garbage-collected after a minute.
const SETTLE_TIME: Span = Span::seconds(70);
/// For this long after the faults end, a halt that earlier failures still cause is lifted
/// automatically.
const RESUME_WINDOW: Span = Span::seconds(900);

impl Simulation {
    /// Ends the fault phase and heals all faults, except for groups that can never start.
    pub fn calm(&mut self) {
        if let Some(recorder) = &mut self.recorder {
            recorder.record_heal(self.world.now());
        }
        self.observe(&Fact::Healed);
        self.heal_network();
        self.heal_world();
        if self.fleet.is_some() {
            self.heal_fleet();
        }
        self.heal_processes();
        // Resuming also ends backoffs and holds, from which a fleet has to recover by itself.
        let is_halted = (self.controller()).is_some_and(|it| it.snapshot().is_halted());
        self.change_desired_state(DesiredChange {
            suspend: Some(false),
            resume_after_halt: is_halted,
            ..DesiredChange::default()
        });
        self.retract_false_registrations();
        let status = self
            .controller()
            .map(|controller| controller.status().clone());
        self.call_engine(|engine, ctx| {
            engine.calm(ctx);
            if let Some(status) = &status {
                engine.status(status, ctx);
            }
        });
        self.sync_pod_changes();
    }

    fn heal_network(&mut self) {
        let pods = self.network.driver_pods;
        self.network = super::Network {
            driver_pods: pods,
            ..super::Network::default()
        };
        self.crash_trigger = None;
        self.short_lifetime = None;
        self.required_memory = None;
    }

    fn heal_world(&mut self) {
        let keys: Vec<(Time, u64)> = self
            .event_queue
            .iter()
            .filter(|(_, event)| matches!(event, ScheduledEvent::FaultTimer(_)))
            .map(|(at, _)| *at)
            .collect();
        for at in keys {
            if let Some(ScheduledEvent::FaultTimer(timer)) = self.event_queue.remove(&at) {
                self.on_fault_timer(timer);
            }
        }
        self.remove_unlabeled_pods();
        self.injector.heal(&mut self.world);
    }

    /// Force-deletes pods that lack the fleet label, since no controller can discover them.
    fn remove_unlabeled_pods(&mut self) {
        let prefix = format!("{}-exec-", self.setup.fleet);
        let unlabeled: Vec<Name> = self
            .world
            .pods()
            .filter(|pod| {
                pod.metadata.name.starts_with(&prefix)
                    && !pod.metadata.labels.contains_key(labels::FLEET)
            })
            .map(|pod| (*pod.metadata.name).into())
            .collect();
        for name in unlabeled {
            self.try_world(|world| world.delete_by_force(&name));
        }
    }

    /// Kills the executors that were falsely reported as registered or busy, and are not running.
    fn retract_false_registrations(&mut self) {
        let registrations = std::mem::take(&mut self.false_registrations);
        let kill = registrations
            .into_iter()
            .filter(|id| !self.running.contains(id));
        let kill = kill.map(|id| (id, KillReason::Unhealthy("never there".into())));
        self.change_desired_state(DesiredChange {
            kill: kill.collect(),
            ..DesiredChange::default()
        });
    }

    /// Leaves exactly one running process: the newest, or a new one if none is alive.
    fn heal_processes(&mut self) {
        while self.processes.len() > 1 {
            let old = self.processes.remove(0);
            self.clean_up_process(&old);
        }
        self.event_queue
            .retain(|_, event| !matches!(event, ScheduledEvent::Start { .. }));
        if self.processes.is_empty() {
            self.start_process(true);
        }
        if let Some(process) = self.processes.last_mut() {
            process.wall_offset_ms = 0;
            if process.paused_until.is_some() {
                process.paused_until = Some(self.world.now());
                let serial = process.serial;
                self.resume(serial);
            }
        }
    }

    /// Waits up to `timeout` for the fleet to converge, then checks that it stays converged for
    /// `observe_for`. Use [`violation`](Self::violation) to get the result.
    pub fn come_to_rest(&mut self, timeout: Span, observe_for: Span) {
        let start = self.world.now();
        let end = start.after(timeout);
        self.run(SETTLE_TIME);
        loop {
            self.run(POLL_INTERVAL);
            if self.is_over() {
                return;
            }
            if self.is_converged() {
                // Force a relist first, so that changes that only a list reveals are handled before
                // the fleet counts as converged.
                if let Some(serial) = self.processes.last().map(|process| process.serial) {
                    self.handle(serial, Input::Relist);
                }
                self.run(POLL_INTERVAL);
                if self.is_over() {
                    return;
                }
                if self.is_converged() {
                    break;
                }
            }
            if self.world.now() >= end {
                return self.check_converged(Span(0), false);
            }
            self.resume_if_halted(start);
        }
        if let Some(checker) = &mut self.checker {
            checker.on_converged();
        }
        let since = self.world.now();
        let until = since.after(observe_for);
        let quiet = self.is_quiet();
        while self.world.now() < until {
            self.run(POLL_INTERVAL);
            if self.is_over() {
                return;
            }
            if quiet && !self.is_converged() {
                break;
            }
        }
        // If executors are replaced because of their age, wait for a converged moment between two
        // rollouts.
        let last = self.world.now().after(MAX_ROLLOUT_TIME);
        while !quiet && !self.is_converged() && self.world.now() < last {
            self.run(POLL_INTERVAL);
            if self.is_over() {
                return;
            }
        }
        let stable_for = self.world.now().since(since);
        self.check_converged(stable_for, quiet);
    }

    /// Returns whether a converged fleet should stay inactive: it has no periodic rollout, no idle
    /// limit and no broken group.
    fn is_quiet(&self) -> bool {
        let groups = self.setup.config.every_group();
        let mut roll_intervals = groups.map(|group| group.roll.every);
        let no_idle_limit = self.setup.config.costs.max_idle.is_none();
        no_idle_limit
            && self.broken_groups.is_empty()
            && roll_intervals.all(|every| every.is_none())
    }

    pub(super) fn resume_if_halted(&mut self, start: Time) {
        let halted = self.controller().is_some_and(|controller| {
            let mut groups = controller.status().groups.values();
            groups.any(|group| group.short_for(Unmet::Halted) > 0)
        });
        if halted && self.world.now() < start.after(RESUME_WINDOW) {
            self.change_desired_state(DesiredChange {
                resume_after_halt: true,
                ..DesiredChange::default()
            });
        }
    }

    /// Returns whether the fleet matches the desired state and no write is in flight.
    fn is_converged(&self) -> bool {
        let writes_in_flight = self
            .event_queue
            .values()
            .any(|event| matches!(event, ScheduledEvent::Write(_)));
        // A controller that is still waiting for a dead process's lease has not started working
        // yet.
        let is_leader = |controller: &Controller| controller.snapshot().is_acting();
        if writes_in_flight
            || !self.controller().is_some_and(is_leader)
            || self.engine.waits_for().is_some()
            || self.unconverged_fleet().is_some()
        {
            return false;
        }
        let Some((checker, converged)) = self
            .checker
            .as_ref()
            .zip(self.converged_fleet(Span(0), false))
        else {
            return self
                .controller()
                .is_some_and(|controller| controller.status().at_target);
        };
        // A response that is still in flight may trigger another action.
        let model = checker.ground_truth().processes.get(&converged.process);
        let answered = model.is_none_or(|model| model.open_actions.is_empty());
        answered && unconverged_reason(checker.ground_truth(), &converged).is_none()
    }

    fn converged_fleet(&self, stable_for: Span, is_quiet: bool) -> Option<ConvergedFleet<'_>> {
        let process = self.processes.last()?;
        Some(ConvergedFleet {
            process: process.serial,
            controller: process.controller(),
            broken_groups: &self.broken_groups,
            stable_for,
            is_quiet,
        })
    }

    fn check_converged(&mut self, stable_for: Span, is_quiet: bool) {
        self.report_engine_violation(self.engine.waits_for().or(self.unconverged_fleet()));
        let now = self.world.now();
        let Some(mut checker) = self.checker.take() else {
            return;
        };
        if let Some(converged) = self.converged_fleet(stable_for, is_quiet) {
            checker.check_converged(now, &converged);
        }
        self.checker = Some(checker);
        if is_quiet {
            self.check_protections_at_rest();
        }
    }

    /// Returns the first invariant violation, if any.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.checker.as_ref()?.violation()
    }

    /// Returns a summary of the fleet's live executors and of the writes and terminations so far.
    #[must_use]
    pub fn rested(&self) -> FleetSummary {
        let mut summary = FleetSummary {
            effects: self.report.effects.values().sum(),
            ..FleetSummary::default()
        };
        let Some(checker) = &self.checker else {
            return summary;
        };
        let ground_truth = checker.ground_truth();
        summary.ended = ground_truth.ends.len() as u64;
        let models = ground_truth.processes.values();
        let incarnation = models.map(|model| model.incarnation).max().unwrap_or(0);
        summary.wanted = self.desired.groups.values().map(|spec| spec.target).sum();
        for pod in ground_truth.pods.values().filter(|pod| pod.is_alive()) {
            if let Some(group) = ground_truth.group_of(pod, incarnation) {
                *summary.live.entry(group.clone()).or_default() += 1;
            }
        }
        summary
    }

    /// Consumes the simulation and returns its fault and rule coverage, if that was collected.
    #[must_use]
    pub fn into_tally(self) -> Option<Coverage> {
        self.coverage
    }
}

/// Summary of a fleet, normally taken after it has converged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FleetSummary {
    /// Number of live executors, by group.
    pub live: BTreeMap<Group, u64>,
    /// Sum of the targets of all groups.
    pub wanted: u64,
    /// Number of writes that the API server has applied so far.
    pub effects: u64,
    /// Number of pods that have terminated so far.
    pub ended: u64,
}
