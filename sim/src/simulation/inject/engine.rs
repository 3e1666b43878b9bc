//! The engine's reports, its changes to the desired state, and its faults.

use crate::{
    simulation::{Simulation, network::ScheduledEvent},
    test_case::{Event, ExecutorReport, SpecChange},
};
use evenkeel::core::{
    ExecutorId, Group, Time,
    input::{DesiredChange, DesiredGroup, EngineReport, KillReason},
    observed::Input,
    output::Cause,
};
use std::collections::{BTreeMap, BTreeSet};

impl Simulation {
    /// Returns `false` if the event belongs to another topic.
    pub(super) fn apply_engine_event(&mut self, event: &Event) -> bool {
        match *event {
            Event::Wish(ref change) => self.apply_spec_change(change),
            Event::Report { pod, ref report } => {
                if let Some(executor) = self.nth_executor_id(pod) {
                    self.inject_engine_report(executor, report);
                }
            }
            Event::Unknown {
                incarnation,
                sequence,
            } => {
                let executor = ExecutorId::new(incarnation, sequence);
                self.send_engine_input(EngineReport::Registered(executor).into());
            }
            Event::Resting => {
                for executor in self.running.clone() {
                    self.send_engine_input(EngineReport::Idle { executor, keep: 0 }.into());
                }
            }
            Event::Engine(fault) => self.call_engine(|engine, ctx| engine.misbehave(fault, ctx)),
            Event::LateEngine { by, lasts } => {
                self.network.engine_delay = Some((by, self.world.now().after(lasts)));
            }
            _ => return false,
        }
        true
    }

    fn send_engine_input(&mut self, input: Input) {
        let event = ScheduledEvent::EngineInput(Box::new(input));
        self.schedule(self.world.now(), event);
    }

    fn nth_executor_id(&self, index: u32) -> Option<ExecutorId> {
        let name = self.nth_pod_name(index)?;
        let id = name
            .strip_prefix(&*self.setup.fleet)?
            .strip_prefix("-exec-")?;
        id.parse().ok()
    }

    fn inject_engine_report(&mut self, executor: ExecutorId, report: &ExecutorReport) {
        let now = self.world.now();
        let local = self
            .processes
            .last()
            .map_or(Time(0), |process| process.local_time(now));
        let desired = |change: DesiredChange| Input::Desired(change);
        let input = match report {
            ExecutorReport::Idle(keep) => Input::from(EngineReport::Idle {
                executor,
                keep: *keep,
            }),
            ExecutorReport::Busy => {
                // This protects an executor that never starts, as a registration does.
                if !self.running.contains(&executor) {
                    self.false_registrations.insert(executor);
                }
                Input::from(EngineReport::Busy(executor))
            }
            ExecutorReport::Registered => {
                self.false_registrations.insert(executor);
                Input::from(EngineReport::Registered(executor))
            }
            ExecutorReport::Disrupted(within) => Input::from(EngineReport::Disrupted {
                executor,
                reason: Cause::Preempted,
                deadline: within.map(|within| local.after(within)),
            }),
            ExecutorReport::Metric { name, value } => Input::from(EngineReport::Metric {
                executor,
                name: name.as_str().into(),
                value: *value,
            }),
            ExecutorReport::Release => desired(DesiredChange {
                release: BTreeSet::from([executor]),
                ..DesiredChange::default()
            }),
            ExecutorReport::Kill => desired(DesiredChange {
                kill: BTreeMap::from([(executor, KillReason::Asked)]),
                ..DesiredChange::default()
            }),
            ExecutorReport::Unhealthy => desired(DesiredChange {
                kill: BTreeMap::from([(executor, KillReason::Unhealthy("silence".into()))]),
                ..DesiredChange::default()
            }),
        };
        self.send_engine_input(input);
    }

    pub(in crate::simulation) fn apply_spec_change(&mut self, spec_change: &SpecChange) {
        let version = |simulation: &Self, group: &Group, version: u32| {
            let versions = simulation.setup.versions.get(group)?;
            let index = (version as usize).checked_rem(versions.len())?;
            versions.get(index).copied()
        };
        let change = match spec_change {
            SpecChange::Target { group, target } => {
                let before = self.desired.groups.get(group).cloned();
                let Some(template) = before
                    .map(|spec| spec.template)
                    .or_else(|| version(self, group, 0))
                else {
                    return;
                };
                let spec = DesiredGroup {
                    target: *target,
                    maximum: None,
                    template,
                };
                DesiredChange {
                    groups: BTreeMap::from([(group.clone(), spec)]),
                    ..DesiredChange::default()
                }
            }
            SpecChange::Template {
                group,
                version: index,
            } => {
                let spec = self.desired.groups.get(group).cloned();
                let Some((spec, template)) = spec.zip(version(self, group, *index)) else {
                    return;
                };
                DesiredChange {
                    groups: BTreeMap::from([(group.clone(), DesiredGroup { template, ..spec })]),
                    ..DesiredChange::default()
                }
            }
            SpecChange::Remove(group) => DesiredChange {
                remove: BTreeSet::from([group.clone()]),
                ..DesiredChange::default()
            },
            SpecChange::Suspend(on) => DesiredChange {
                suspend: Some(*on),
                ..DesiredChange::default()
            },
            SpecChange::Resume => DesiredChange {
                resume_after_halt: true,
                ..DesiredChange::default()
            },
            SpecChange::Whole => DesiredChange {
                whole: Some(self.desired.groups.clone()),
                ..DesiredChange::default()
            },
        };
        self.change_desired_state(change);
    }
}
