//! Injects the events of a test case into a running simulation.

use super::{
    Simulation,
    network::{InFlightWrite, ScheduledEvent},
};
use crate::test_case::{
    EngineFault, Event, ExecutorReport, ForeignPod, PodFault, SpecChange, Termination, Verb,
};
use evenkeel::{
    api::{
        labels,
        pod::{OwnerReference, Pod},
    },
    core::{
        ExecutorId, Group, Name, Revision, Span, Time,
        input::{DesiredChange, DesiredGroup, EngineReport, KillReason},
        observed::{Input, PodView},
        output::Cause,
    },
    fake::{
        DeleteOptions, Disruption, Exit, Fault, FaultProfile, Kind, Patch, Percent, Quota,
        Rejection, Webhook,
    },
    port::LeaseRequest,
};
use std::collections::{BTreeMap, BTreeSet};

/// A scheduled follow-up to an injected fault. Most variants end the fault with the same name.
#[derive(Clone, Debug)]
pub(super) enum FaultTimer {
    /// The engine sends its delayed state to this process.
    SendEngineState(u32),
    Unschedulable,
    FaultProfile,
    Quota,
    Deny(Verb),
    Finalizer(Name),
    Label(Name),
    AddNode,
    Webhook,
    /// The webhook starts responding for this group again.
    GroupFault(Group),
    Full,
    Gated,
    LabelsReplaced,
    /// The driver adds the owner to objects that lost it.
    RestoreOwner,
    /// Sets the admission queue's quota, or removes the queue if `None`.
    Queue(Option<u64>),
    SoldOut,
    NodeDrain(Name),
    NeverReady,
    Unready(Name),
    /// The executor in this pod finishes its work and exits successfully.
    ExecutorCompletes(Name),
    /// The executor in this pod runs out of memory.
    ExecutorOom(Name),
}

/// A pending crash that one of the process's writes will trigger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CrashTrigger {
    /// Number of writes to let through before the one that triggers the crash.
    writes_remaining: u32,
    after_write: bool,
    restart_delay: Span,
}

/// Whether the newest process crashes before or after the triggering write is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CrashPoint {
    Before,
    After,
}

/// Time from an executor's start until it runs out of memory, if it has too little.
pub(super) const OOM_DELAY: Span = Span::seconds(15);

const FOREIGN_CLIENT: &str = "stranger";
/// Name and UID of the extra owner that the webhook adds to pods.
const SECOND_OWNER: &str = crate::invariants::SECOND_OWNER;
/// Downtime of a container that is restarted in place.
const RESTART_DELAY: Span = Span::seconds(2);
/// The finalizer that another client adds to pods.
const FINALIZER: &str = "example.com/hold";

impl Simulation {
    pub(super) fn apply_event(&mut self, event: &Event) {
        let now = self.world.now();
        match event {
            Event::Rejecting(duration) => self.network.rejects_until = now.after(*duration),
            Event::LateEngine {
                by: delay,
                lasts: duration,
            } => {
                self.network.engine_delay = Some((*delay, now.after(*duration)));
            }
            Event::ClaimDeleted(index) => {
                self.delete_claim(*index);
                self.note_claims_lost();
            }
            Event::Call { verb, fate: fault } => {
                self.network.queued_faults.push_back((*verb, *fault))
            }
            Event::Outage(duration) => {
                let until = now.after(*duration);
                self.network.outage_until = self.network.outage_until.max(Some(until));
                self.world.close_watches();
            }
            Event::Storm {
                percent,
                lasts: duration,
            } => {
                self.network.storm = Some((*percent, now.after(*duration)));
            }
            Event::WatchSlow {
                by: delay,
                lasts: duration,
            } => self.network.watch_slow = Some((*delay, now.after(*duration))),
            Event::WatchShuffle {
                by: delay,
                lasts: duration,
            } => {
                self.network.watch_shuffle = Some((*delay, now.after(*duration)));
            }
            Event::WatchCoalesce(duration) => {
                self.network.watch_coalesce = Some(now.after(*duration))
            }
            Event::WatchStall => self.world.stall_watches(),
            Event::WatchClose => self.world.close_watches(),
            Event::WatchExpire => {
                self.sync_pod_changes();
                self.poll_watches();
                self.world.forget_history();
                self.world.close_watches();
            }
            Event::WatchReplay(count) => self.replay_watch_events(*count),
            Event::ListStale(behind) => self.network.list_stale = Some(*behind),
            Event::ListPartial(percent) => self.network.list_partial = Some(*percent),
            Event::ReplicaLag {
                by: delay,
                lasts: duration,
            } => self.network.lag = Some((*delay, now.after(*duration))),
            Event::Pod { pod, fate: fault } => {
                if let Some(name) = self.nth_pod_name(*pod) {
                    self.inject_pod_fault(&name, *fault);
                }
            }
            Event::Sidecar { pod, exit_code } => {
                if let Some(name) = self.nth_pod_name(*pod) {
                    let exit = Exit {
                        container: Some("sidecar".to_owned()),
                        ..Exit::with_code(*exit_code)
                    };
                    self.try_world(|world| world.end_container(&name, &exit));
                }
            }
            Event::NodeLost {
                node,
                back: replace_after,
            } => self.lose_node(*node, *replace_after),
            Event::Unschedulable(duration) => {
                self.world.set_scheduler(false);
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Unschedulable),
                );
            }
            Event::PullError {
                percent,
                lasts: duration,
            } => self.change_fault_profile(*duration, |profile| {
                profile.pull_errors = Percent::new(*percent);
            }),
            Event::SlowStart {
                percent,
                lasts: duration,
            } => self.change_fault_profile(*duration, |profile| {
                profile.slow_start = Percent::new(*percent);
            }),
            Event::SlowStop {
                stop,
                lasts: duration,
            } => {
                self.change_fault_profile(*duration, |profile| profile.stop = *stop);
            }
            Event::Stranger(foreign) => self.create_foreign_pod(foreign),
            Event::OwnerGone(restart_delay) => {
                self.note_claims_lost();
                let old = self.requests.owner.as_ref().map(|owner| owner.uid.clone());
                self.kill_newest();
                if let Some(old) = old {
                    self.world.delete_owner(&old);
                    self.new_owner();
                }
                self.schedule(
                    now.after(*restart_delay),
                    ScheduledEvent::Start { in_new_pod: true },
                );
            }
            Event::Crash {
                back: restart_delay,
                elsewhere: in_new_pod,
            } => {
                self.kill_newest();
                let in_new_pod = *in_new_pod;
                self.schedule(
                    now.after(*restart_delay),
                    ScheduledEvent::Start { in_new_pod },
                );
            }
            Event::CrashAtEffect {
                nth: index,
                after,
                back: restart_delay,
            } => {
                self.crash_trigger = Some(CrashTrigger {
                    writes_remaining: *index,
                    after_write: *after,
                    restart_delay: *restart_delay,
                });
            }
            Event::SecondController => {
                if !self.processes.is_empty() {
                    self.start_process(true);
                }
            }
            Event::Pause(duration) => self.pause(*duration),
            Event::ClockJump(offset) => {
                if let Some(process) = self.processes.last_mut() {
                    process.wall_offset_ms = process.wall_offset_ms.saturating_add(*offset);
                }
            }
            Event::LeaseTaken(_) => self.steal_lease(),
            Event::LeaseRemoved => {
                let name = evenkeel::fake::World::lease_name(&self.setup.fleet);
                self.try_world(|world| world.remove_lease(&name));
            }
            Event::Engine(fault) => self.inject_engine_fault(*fault),
            Event::Report { pod, report } => {
                if let Some(executor) = self.nth_executor_id(*pod) {
                    self.inject_engine_report(executor, report);
                }
            }
            Event::Unknown {
                incarnation,
                sequence,
            } => {
                let report = EngineReport::Registered(ExecutorId::new(*incarnation, *sequence));
                self.schedule(
                    now,
                    ScheduledEvent::EngineInput(Box::new(Input::from(report))),
                );
            }
            Event::Quota {
                pods,
                lasts: duration,
            } => {
                self.world.set_quota(Some(Quota {
                    name: "pods".to_owned(),
                    pods: Some(*pods),
                    ..Quota::default()
                }));
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Quota),
                );
            }
            Event::Deny {
                verb,
                lasts: duration,
            } => {
                if let Some((kind, api_verb)) = permission_for(*verb) {
                    self.world.deny(kind, api_verb);
                    self.schedule(
                        now.after(*duration),
                        ScheduledEvent::FaultTimer(FaultTimer::Deny(*verb)),
                    );
                }
            }
            Event::NamespaceEnding(duration) => {
                self.network.namespace_terminating_until = Some(now.after(*duration))
            }
            Event::Wish(change) => self.apply_spec_change(change),
            Event::Break(group) => {
                self.broken_groups.insert(group.clone());
                let running: Vec<Name> = self
                    .world
                    .pods()
                    .filter(|pod| {
                        pod.metadata
                            .labels
                            .get(labels::GROUP)
                            .is_some_and(|label| **label == **group)
                    })
                    .map(|pod| (*pod.metadata.name).into())
                    .collect();
                for name in running {
                    self.try_world(|world| world.kill_container(&name, 1, None));
                }
            }
            Event::Full(duration) => {
                self.world.set_crowded(true);
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Full),
                );
            }
            Event::LabelsReplaced(duration) => {
                self.world.set_replacing_labels(true);
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::LabelsReplaced),
                );
            }
            Event::OwnersDropped(delay) => {
                self.world.drop_owners();
                self.schedule(
                    now.after(*delay),
                    ScheduledEvent::FaultTimer(FaultTimer::RestoreOwner),
                );
            }
            Event::Gated(duration) => {
                self.world.set_gating(true);
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Gated),
                );
            }
            Event::Queue {
                pods,
                then: later_pods,
                lasts: duration,
            } => {
                self.world.set_queue(Some(*pods));
                let half = now.after(Span(duration.0 / 2));
                self.schedule(
                    half,
                    ScheduledEvent::FaultTimer(FaultTimer::Queue(Some(*later_pods))),
                );
                self.schedule(
                    now.after(*duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Queue(None)),
                );
            }
            Event::NodeDrain { node, lasts } => self.drain_node(*node, *lasts),
            Event::SoldOut(duration) => self.cordon_spot_nodes(*duration),
            Event::SpotWave(duration) => {
                self.cordon_spot_nodes(*duration);
                let on_spot = |pod: &Pod| pod.spec.node_name.as_deref().is_some_and(is_spot);
                let pods = self.world.pods().filter(|pod| on_spot(pod));
                let pods: Vec<Name> = pods.map(|pod| (*pod.metadata.name).into()).collect();
                for pod in pods {
                    self.try_world(|world| world.disrupt(&pod, Disruption::Preemption));
                }
            }
            Event::ShortLives {
                life: lifetime,
                lasts: duration,
            } => {
                self.short_lifetime = Some((*lifetime, now.after(*duration)));
            }
            Event::Resting => {
                for executor in self.running.clone() {
                    let idle = EngineReport::Idle { executor, keep: 0 };
                    self.schedule(
                        now,
                        ScheduledEvent::EngineInput(Box::new(Input::from(idle))),
                    );
                }
            }
            Event::Outgrown {
                memory,
                lasts: duration,
            } => {
                self.required_memory = Some((*memory, now.after(*duration)));
            }
            Event::LimitRange(memory) => self.world.set_max_memory(Some(*memory)),
            Event::LargestPod(memory) => self.world.set_largest_pod(Some(*memory)),
            Event::MemoryQuota { memory, lasts } => {
                self.world.set_quota(Some(Quota {
                    name: "memory".to_owned(),
                    memory: Some(*memory),
                    ..Quota::default()
                }));
                let timer = ScheduledEvent::FaultTimer(FaultTimer::Quota);
                self.schedule(now.after(*lasts), timer);
            }
            Event::NeverReady(duration) => {
                self.world.set_never_ready(true);
                let timer = ScheduledEvent::FaultTimer(FaultTimer::NeverReady);
                self.schedule(now.after(*duration), timer);
            }
            Event::KubeletRejects(count) => self
                .world
                .set_rejection(Some(Rejection::UnexpectedAdmissionError), Some(*count)),
            Event::Webhook(duration) => self.install_webhook(false, *duration),
            Event::SecondOwner(duration) => self.install_webhook(true, *duration),
        }
    }

    /// Applies a change to the fake cluster and ignores errors, such as a pod that no longer
    /// exists.
    pub(super) fn try_world<T, E>(
        &mut self,
        act: impl FnOnce(&mut evenkeel::fake::World) -> Result<T, E>,
    ) {
        drop(act(&mut self.world));
    }

    /// Returns the name of the fleet's pod at `index`, in name order and modulo the number of pods.
    fn nth_pod_name(&self, index: u32) -> Option<Name> {
        let prefix = format!("{}-exec-", self.setup.fleet);
        let names: Vec<&str> = self
            .world
            .pods()
            .map(|pod| &*pod.metadata.name)
            .filter(|name| name.starts_with(&prefix))
            .collect();
        let index = (index as usize).checked_rem(names.len())?;
        names.get(index).map(|name| (*name).into())
    }

    fn nth_executor_id(&self, index: u32) -> Option<ExecutorId> {
        let name = self.nth_pod_name(index)?;
        let id = name
            .strip_prefix(&*self.setup.fleet)?
            .strip_prefix("-exec-")?;
        id.parse().ok()
    }

    fn inject_pod_fault(&mut self, name: &Name, fault: PodFault) {
        let now = self.world.now();
        match fault {
            PodFault::Fails(code) => self.try_world(|world| world.kill_container(name, code, None)),
            PodFault::Completes => self.try_world(|world| world.kill_container(name, 0, None)),
            PodFault::OutOfMemory => {
                self.try_world(|world| world.end_container(name, &Exit::out_of_memory()));
            }
            PodFault::Evicted => self.try_world(|world| world.disrupt(name, Disruption::Eviction)),
            PodFault::Preempted => {
                self.try_world(|world| world.disrupt(name, Disruption::Preemption))
            }
            PodFault::Tainted => self.try_world(|world| world.disrupt(name, Disruption::Taint)),
            PodFault::EvictedByNode => {
                let is_scheduled = self
                    .world
                    .pod(name)
                    .is_some_and(|pod| pod.spec.node_name.is_some());
                if is_scheduled {
                    self.try_world(|world| world.evict_by_kubelet(name));
                }
            }
            PodFault::Ends(termination) => self.terminate_pod(name, termination),
            PodFault::StrangerDeletes => self.try_world(|world| world.delete_as_other_client(name)),
            PodFault::StrangerForces => self.force_delete(name),
            PodFault::LosesLabel(restore_after) => {
                self.try_world(|world| world.set_labels(name, &[(labels::FLEET, None)]));
                if let Some(restore_after) = restore_after {
                    self.schedule(
                        now.after(restore_after),
                        ScheduledEvent::FaultTimer(FaultTimer::Label(name.clone())),
                    );
                }
            }
            PodFault::EventLost => self.world.lose_next_event(name),
            PodFault::Finalizer(duration) => {
                self.set_finalizers(name, vec![FINALIZER.to_owned()]);
                self.schedule(
                    now.after(duration),
                    ScheduledEvent::FaultTimer(FaultTimer::Finalizer(name.clone())),
                );
            }
            PodFault::Unready(duration) => {
                self.try_world(|world| world.set_ready(name, false));
                let timer = ScheduledEvent::FaultTimer(FaultTimer::Unready(name.clone()));
                self.schedule(now.after(duration), timer);
            }
            PodFault::Restarts => self.try_world(|world| {
                world.restart_container(name, &Exit::with_code(1), RESTART_DELAY)
            }),
        }
    }

    /// Terminates a pod as in an example of the termination table. If that had an effect, the
    /// invariants are told what really happened.
    fn terminate_pod(&mut self, name: &Name, termination: Termination) {
        let outcome = |view: &PodView| (view.reason.clone(), view.main.clone());
        let before = self.pod_view(name);
        self.try_world(|world| world.end_as(name, termination.example()));
        if let (Some(before), Some(after)) = (before, self.pod_view(name))
            && outcome(&before) != outcome(&after)
            && let (Some(checker), Some(injected)) = (&mut self.checker, termination.injected())
        {
            let since = Revision(before.revision.0.saturating_add(1));
            checker.mark_terminated(after.uid, since, injected);
        }
    }

    pub(super) fn pod_view(&mut self, name: &Name) -> Option<PodView> {
        let pod = self.world.pod(name)?.clone();
        self.world.pod_view(&pod, &self.setup.fleet).ok()
    }

    fn note_claims_lost(&mut self) {
        if let Some(checker) = &mut self.checker {
            checker.mark_claims_lost();
        }
    }

    /// Deletes the claim at `index`, modulo the number of claims, as another client.
    fn delete_claim(&mut self, index: u32) {
        let names: Vec<Name> = self
            .world
            .claims()
            .map(|claim| claim.metadata.name.as_str().into())
            .collect();
        if let Some(index) = (index as usize).checked_rem(names.len()) {
            self.try_world(|world| world.api(FOREIGN_CLIENT).delete_claim(&names[index]));
        }
    }

    /// Deletes a pod with a grace period of zero, as another client.
    pub(super) fn force_delete(&mut self, name: &Name) {
        let options = DeleteOptions {
            grace: Some(0),
            ..DeleteOptions::default()
        };
        self.try_world(|world| world.api(FOREIGN_CLIENT).delete(name, &options));
    }

    pub(super) fn set_finalizers(&mut self, name: &Name, finalizers: Vec<String>) {
        self.try_world(|world| {
            let patch = Patch {
                finalizers: Some(finalizers),
                ..Patch::default()
            };
            world.api(FOREIGN_CLIENT).patch(name, &patch)
        });
    }

    fn nth_node(&self, index: u32) -> Option<Name> {
        let index = (index as usize).checked_rem(self.world.nodes().len())?;
        self.world.nodes().keys().nth(index).cloned()
    }

    fn drain_node(&mut self, index: u32, duration: Span) {
        if let Some(node) = self.nth_node(index) {
            self.world.cordon(&node);
            self.label_displaced(&node, Some("true"));
            let at = self.world.now().after(duration);
            self.schedule(at, ScheduledEvent::FaultTimer(FaultTimer::NodeDrain(node)));
        }
    }

    fn label_displaced(&mut self, node: &str, value: Option<&str>) {
        let pods = self.world.pods();
        let pods = pods.filter(|pod| pod.spec.node_name.as_deref() == Some(node));
        let names: Vec<_> = pods.map(|pod| pod.metadata.name.clone()).collect();
        for name in names {
            self.try_world(|world| world.set_labels(&name, &[(labels::DISPLACED, value)]));
        }
    }

    fn lose_node(&mut self, index: u32, replace_after: Span) {
        if let Some(node) = self.nth_node(index) {
            self.world.lose_node(&node);
            let at = self.world.now().after(replace_after);
            self.schedule(at, ScheduledEvent::FaultTimer(FaultTimer::AddNode));
        }
    }

    /// Cordons all spot nodes for `duration`.
    fn cordon_spot_nodes(&mut self, duration: Span) {
        let nodes = self.world.nodes().keys().filter(|node| is_spot(node));
        let nodes: Vec<Name> = nodes.cloned().collect();
        for node in nodes {
            self.world.cordon(&node);
        }
        let at = self.world.now().after(duration);
        self.schedule(at, ScheduledEvent::FaultTimer(FaultTimer::SoldOut));
    }

    fn change_fault_profile(&mut self, duration: Span, change: impl FnOnce(&mut FaultProfile)) {
        let mut profile = self.world.fault_profile().clone();
        change(&mut profile);
        self.world.set_fault_profile(profile);
        let at = self.world.now().after(duration);
        self.schedule(at, ScheduledEvent::FaultTimer(FaultTimer::FaultProfile));
    }

    /// Handles an expired fault timer, which usually ends the fault.
    pub(super) fn on_fault_timer(&mut self, timer: FaultTimer) {
        match timer {
            FaultTimer::SendEngineState(serial) => self.send_engine_state(serial),
            FaultTimer::Unschedulable => self.world.set_scheduler(true),
            FaultTimer::FaultProfile => {
                let baseline = self.setup.world.fault_profile.clone();
                self.world.set_fault_profile(baseline);
            }
            FaultTimer::Quota => self.world.set_quota(None),
            FaultTimer::Deny(verb) => {
                if let Some((kind, api_verb)) = permission_for(verb) {
                    self.world.permit(kind, api_verb);
                }
            }
            FaultTimer::Finalizer(name) => self.set_finalizers(&name, Vec::new()),
            FaultTimer::Label(name) => {
                let fleet = self.setup.fleet.clone();
                self.try_world(|world| world.set_labels(&name, &[(labels::FLEET, Some(&fleet))]));
            }
            FaultTimer::AddNode => {
                self.spare_nodes += 1;
                let name = format!("spare-{}", self.spare_nodes);
                self.world.add_node(&name);
            }
            FaultTimer::GroupFault(group) => self.world.set_group_fault(&group, None),
            FaultTimer::Full => self.world.set_crowded(false),
            FaultTimer::LabelsReplaced => self.world.set_replacing_labels(false),
            FaultTimer::RestoreOwner => {
                if let Some(owner) = &self.requests.owner {
                    self.world.restore_owner(&self.setup.fleet, owner);
                }
            }
            FaultTimer::Gated => self.world.set_gating(false),
            FaultTimer::Queue(quota) => self.world.set_queue(quota),
            FaultTimer::NeverReady => self.world.set_never_ready(false),
            FaultTimer::Unready(name) => self.try_world(|world| world.set_ready(&name, true)),
            FaultTimer::NodeDrain(node) => {
                self.world.uncordon(&node);
                self.label_displaced(&node, None);
            }
            FaultTimer::SoldOut => self.world.uncordon_all(),
            FaultTimer::ExecutorCompletes(name) => {
                self.try_world(|world| world.kill_container(&name, 0, None))
            }
            FaultTimer::ExecutorOom(name) => {
                self.try_world(|world| world.end_container(&name, &Exit::out_of_memory()));
            }
            FaultTimer::Webhook => {
                self.world.set_webhook(None);
                self.world.delete_owner(SECOND_OWNER);
            }
        }
        self.sync_pod_changes();
    }

    fn create_foreign_pod(&mut self, foreign: &ForeignPod) {
        let fleet = self.setup.fleet.clone();
        let newest = self
            .processes
            .last()
            .map_or(1, |process| process.controller.snapshot().incarnation());
        let (name, id, group) = match foreign {
            ForeignPod::Executor {
                ahead,
                sequence,
                group,
            } => {
                let incarnation = newest.saturating_add_signed(*ahead).max(1);
                let id = ExecutorId::new(incarnation, *sequence);
                (
                    id.pod_name(&fleet),
                    Some(id.to_string()),
                    Some(group.clone()),
                )
            }
            ForeignPod::Malformed(id) => {
                let name = format!("{fleet}-exec-odd-{}", self.next_sequence);
                (name.as_str().into(), Some(id.clone()), None)
            }
            ForeignPod::Name(ahead) => {
                let newest = self.newest_id();
                let id = ExecutorId::new(newest.incarnation, newest.sequence + ahead);
                (id.pod_name(&fleet), None, None)
            }
        };
        let mut labels = BTreeMap::new();
        if let Some(id) = &id {
            labels.insert(labels::FLEET, &*fleet);
            labels.insert(labels::EXECUTOR, id);
        }
        if let Some(group) = &group {
            labels.insert(labels::GROUP, group);
        }
        let manifest = serde_json::json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": &*name, "labels": labels},
            "spec": {"containers": [{"name": "main", "image": "stranger:1"}]},
        });
        self.try_world(|world| world.create_as_other_client(&manifest.to_string()));
    }

    /// Returns the highest executor id that the newest process has in its current incarnation.
    fn newest_id(&self) -> ExecutorId {
        let newest = self
            .processes
            .last()
            .map(|process| process.controller.snapshot());
        let incarnation = newest.map_or(1, |snapshot| snapshot.incarnation().max(1));
        let ids = newest.into_iter().flat_map(|snapshot| snapshot.executors());
        let ids = ids
            .map(|(id, _)| id)
            .filter(|id| id.incarnation == incarnation);
        ids.max().unwrap_or(ExecutorId::new(incarnation, 0))
    }

    fn steal_lease(&mut self) {
        let fleet = self.setup.fleet.clone();
        let Ok(Some(lease)) = self.world.lease(&fleet, &LeaseRequest::Get) else {
            return;
        };
        let mut spec = lease.spec;
        spec.holder = Some("stranger/1/0.0".to_owned());
        spec.transitions = spec.transitions.saturating_add(1);
        let taken = LeaseRequest::Replace {
            uid: lease.uid,
            revision: lease.revision,
            spec,
        };
        self.try_world(|world| world.lease(&fleet, &taken));
        self.lease_writes.insert(None, self.world.now());
    }

    fn inject_engine_fault(&mut self, fault: EngineFault) {
        self.call_engine(|engine, ctx| engine.misbehave(fault, ctx));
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
            ExecutorReport::Busy => Input::from(EngineReport::Busy(executor)),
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
        self.schedule(now, ScheduledEvent::EngineInput(Box::new(input)));
    }

    fn apply_spec_change(&mut self, spec_change: &SpecChange) {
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

    fn install_webhook(&mut self, adds_owner: bool, duration: Span) {
        let webhook = if adds_owner {
            self.world.add_owner(SECOND_OWNER);
            Webhook {
                owner: Some(OwnerReference {
                    api_version: "v1".into(),
                    kind: "ConfigMap".into(),
                    name: SECOND_OWNER.into(),
                    uid: SECOND_OWNER.into(),
                }),
                ..Webhook::default()
            }
        } else {
            self.fail_webhook_for_group(Span(duration.0 / 2));
            Webhook::with_sidecar("istio-proxy")
        };
        self.world.set_webhook(Some(webhook));
        let at = self.world.now().after(duration);
        self.schedule(at, ScheduledEvent::FaultTimer(FaultTimer::Webhook));
    }

    /// Makes a second webhook, which only matches the pods of one group, fail for `duration`.
    fn fail_webhook_for_group(&mut self, duration: Span) {
        let now = self.world.now();
        let groups = &self.desired.groups;
        let index = usize::try_from(now.0).unwrap_or_default();
        let index = index.checked_rem(groups.len());
        let Some(group) = index.and_then(|index| groups.keys().nth(index)).cloned() else {
            return;
        };
        let fault = Fault::webhook_fails("devices.example.org");
        self.world.set_group_fault(&group, Some(fault));
        self.schedule(
            now.after(duration),
            ScheduledEvent::FaultTimer(FaultTimer::GroupFault(group)),
        );
    }

    /// Counts `write` toward the pending crash, and returns the crash point if this write triggers
    /// it.
    pub(super) fn crash_point(&mut self, write: &InFlightWrite) -> Option<CrashPoint> {
        let crash = self.crash_trigger.as_mut()?;
        let newest = self
            .processes
            .last()
            .is_some_and(|process| process.serial == write.process);
        if !newest || write.is_duplicate {
            return None;
        }
        if crash.writes_remaining > 0 {
            crash.writes_remaining -= 1;
            return None;
        }
        Some(if crash.after_write {
            CrashPoint::After
        } else {
            CrashPoint::Before
        })
    }

    pub(super) fn crash_on_write(&mut self) {
        let restart_delay = self
            .crash_trigger
            .take()
            .map_or(Span(0), |crash| crash.restart_delay);
        self.kill_newest();
        let at = self.world.now().after(restart_delay);
        self.schedule(at, ScheduledEvent::Start { in_new_pod: false });
    }

    /// Starts a replacement for a crashed process. A restart in the same pod is skipped if a
    /// process is already running.
    pub(super) fn restart_process(&mut self, in_new_pod: bool) {
        if in_new_pod || self.processes.is_empty() {
            self.start_process(in_new_pod);
        }
    }
}

/// Name of the only node that is not a spot node.
pub(crate) const ON_DEMAND: &str = "node-1";

fn is_spot(node: &str) -> bool {
    node != ON_DEMAND
}

/// Returns the RBAC resource and verb that requests of type `verb` need.
pub(super) fn permission_for(verb: Verb) -> Option<(Kind, evenkeel::fake::Verb)> {
    use evenkeel::fake::Verb as V;
    Some(match verb {
        Verb::Create => (Kind::Pods, V::Create),
        Verb::Delete => (Kind::Pods, V::Delete),
        Verb::Patch => (Kind::Pods, V::Patch),
        Verb::List => (Kind::Pods, V::List),
        Verb::Watch => (Kind::Pods, V::Watch),
        Verb::Claim => (Kind::Claims, V::Create),
        Verb::Lease => (Kind::Leases, V::Update),
    })
}
