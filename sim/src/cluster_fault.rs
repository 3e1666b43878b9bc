//! Starts and ends the faults of the fake cluster, for this simulator and for `evenkeel-testing`.
//! Each of them chooses the victims and keeps the timers.

use crate::{
    invariants::SECOND_OWNER,
    test_case::{Event, PodFault, Verb},
};
use evenkeel::{
    api::{
        labels,
        pod::{OwnerReference, Pod},
    },
    core::{Group, Name, Span},
    fake::{
        self, Admission, Answer, Disruption, Exit, FaultProfile, Kind, Patch, Percent, Quota,
        Rejection, Subject, Webhook, World,
    },
};

/// Name of the only node that is not a spot node.
pub(crate) const ON_DEMAND: &str = "node-1";

/// The name under which other clients send their requests.
pub(crate) const OTHER_CLIENT: &str = "stranger";
/// Downtime of a container that is restarted in place.
const RESTART_DELAY: Span = Span::seconds(2);
/// The finalizer that another client adds to pods.
const FINALIZER: &str = "example.com/hold";

/// A fault of the fake cluster. Unless a variant is documented here, the [`Event`] of the same name
/// describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "most variants are documented by their events")]
pub enum ClusterFault {
    /// The API server refuses connections, and restarts when the fault ends.
    Unreachable,
    /// This percentage of the API requests fails.
    ApiErrors(u8),
    Deny(Verb),
    Quota(u64),
    MemoryQuota(u64),
    LimitRange(u64),
    /// A webhook adds a sidecar to new pods.
    SidecarWebhook,
    /// A webhook that matches only this group's pods does not respond.
    FailingWebhook(Group),
    SecondOwner,
    LabelsReplaced,
    Unschedulable,
    Full,
    Gated,
    /// An admission queue admits this many pods at a time.
    Queue(u64),
    LargestPod(u64),
    SoldOut,
    SpotWave,
    NodeDrain(Name),
    /// A node's kubelet stops reporting.
    NodeDown {
        node: Name,
        /// Whether the Node object is deleted at once.
        is_deleted: bool,
        /// Whether the node returns when the fault ends. Otherwise, a new node replaces it.
        returns: bool,
    },
    PullError(u8),
    SlowStart(u8),
    SlowStop(Span),
    KubeletRejects(u32),
    NeverReady,
    Admission(Subject, Admission),
    CredentialsExpire,
    SlowCollector(Span),
    /// The garbage collector and the controllers of Jobs are stopped.
    ControllersStopped,
    Pod(Name, PodFault),
}

impl ClusterFault {
    /// Converts an event that needs no victim to its fault and its duration. A fault without a
    /// duration is never ended.
    #[must_use]
    pub fn from_event(event: &Event) -> Option<(Self, Option<Span>)> {
        let (fault, duration) = match *event {
            Event::LimitRange(memory) => return Some((Self::LimitRange(memory), None)),
            Event::LargestPod(memory) => return Some((Self::LargestPod(memory), None)),
            Event::KubeletRejects(pods) => return Some((Self::KubeletRejects(pods), None)),
            Event::Deny { verb, lasts } => (Self::Deny(verb), lasts),
            Event::Quota { pods, lasts } => (Self::Quota(pods), lasts),
            Event::MemoryQuota { memory, lasts } => (Self::MemoryQuota(memory), lasts),
            Event::SecondOwner(lasts) => (Self::SecondOwner, lasts),
            Event::LabelsReplaced(lasts) => (Self::LabelsReplaced, lasts),
            Event::Unschedulable(lasts) => (Self::Unschedulable, lasts),
            Event::Full(lasts) => (Self::Full, lasts),
            Event::Gated(lasts) => (Self::Gated, lasts),
            Event::SoldOut(lasts) => (Self::SoldOut, lasts),
            Event::SpotWave(lasts) => (Self::SpotWave, lasts),
            Event::PullError { percent, lasts } => (Self::PullError(percent), lasts),
            Event::SlowStart { percent, lasts } => (Self::SlowStart(percent), lasts),
            Event::SlowStop { stop, lasts } => (Self::SlowStop(stop), lasts),
            Event::NeverReady(lasts) => (Self::NeverReady, lasts),
            Event::Admission {
                subject,
                admission,
                lasts,
            } => (Self::Admission(subject, admission), lasts),
            Event::CredentialsExpire(lasts) => (Self::CredentialsExpire, lasts),
            Event::SlowCollector { by, lasts } => (Self::SlowCollector(by), lasts),
            _ => return None,
        };
        Some((fault, Some(duration)))
    }
}

/// Starts and ends the faults of one [`World`].
#[derive(Clone, Debug)]
pub struct Injector {
    /// The fleet whose label is restored on a pod that has lost it.
    fleet: Name,
    /// The cluster's profile without faults.
    baseline: FaultProfile,
    spare_nodes: u32,
}

impl Injector {
    /// Creates an injector for a world that has no faults yet.
    #[must_use]
    pub fn new(world: &World, fleet: Name) -> Self {
        Self {
            fleet,
            baseline: world.fault_profile().clone(),
            spare_nodes: 0,
        }
    }

    /// Starts a fault. Returns `false` if the API server refused it, as it does for a pod that is
    /// gone.
    pub fn start(&mut self, world: &mut World, fault: &ClusterFault) -> bool {
        self.set(world, fault, true).is_ok()
    }

    /// Ends a fault, and any other fault of its kind that overlaps it.
    pub fn end(&mut self, world: &mut World, fault: &ClusterFault) {
        // The fault's pod may be gone by now.
        let _ = self.set(world, fault, false);
    }

    /// Clears the faults of the scheduler, the kubelets, the quota and the permissions, including
    /// their effects on existing pods.
    pub fn heal(&mut self, world: &mut World) {
        self.end(world, &ClusterFault::Unschedulable);
        world.set_quota(None);
        world.heal();
        world.set_fault_profile(self.baseline.clone());
        for verb in Verb::ALL {
            self.end(world, &ClusterFault::Deny(verb));
        }
    }

    fn set(&mut self, world: &mut World, fault: &ClusterFault, on: bool) -> Answer<()> {
        match *fault {
            ClusterFault::Unreachable => world.set_reachable(!on),
            ClusterFault::ApiErrors(percent) => {
                let percent = on.then_some(Percent::new(percent));
                self.set_in_profile(world, |it| &mut it.api_errors, percent);
            }
            ClusterFault::Deny(verb) => set_denied(world, verb, on),
            ClusterFault::Quota(pods) => world.set_quota(on.then(|| Quota {
                name: "pods".to_owned(),
                pods: Some(pods),
                ..Quota::default()
            })),
            ClusterFault::MemoryQuota(memory) => world.set_quota(on.then(|| Quota {
                name: "memory".to_owned(),
                memory: Some(memory),
                ..Quota::default()
            })),
            ClusterFault::LimitRange(memory) => world.set_max_memory(on.then_some(memory)),
            ClusterFault::SidecarWebhook if on => {
                world.set_webhook(Some(Webhook::with_sidecar("istio-proxy")));
            }
            ClusterFault::SecondOwner if on => add_second_owner(world),
            ClusterFault::SidecarWebhook | ClusterFault::SecondOwner => {
                world.set_webhook(None);
                world.delete_owner(SECOND_OWNER);
            }
            ClusterFault::FailingWebhook(ref group) => {
                let fault = on.then(|| fake::Fault::webhook_fails("devices.example.org"));
                world.set_group_fault(group, fault);
            }
            ClusterFault::LabelsReplaced => world.set_replacing_labels(on),
            ClusterFault::Unschedulable => world.set_scheduler(!on),
            ClusterFault::Full => world.set_crowded(on),
            ClusterFault::Gated => world.set_gating(on),
            ClusterFault::Queue(pods) => world.set_queue(on.then_some(pods)),
            ClusterFault::LargestPod(memory) => world.set_largest_pod(on.then_some(memory)),
            ClusterFault::SoldOut if on => cordon_spot_nodes(world),
            ClusterFault::SpotWave if on => preempt_spot_pods(world),
            ClusterFault::SoldOut | ClusterFault::SpotWave => world.uncordon_all(),
            ClusterFault::NodeDrain(ref node) => set_draining(world, node, on),
            ClusterFault::NodeDown {
                ref node,
                is_deleted,
                returns,
            } => match on {
                true if is_deleted => drop(world.lose_node(node)),
                true => drop(world.silence_node(node)),
                false if returns => drop(world.return_node(node)),
                false => self.replace_node(world, node),
            },
            ClusterFault::PullError(percent) => {
                let percent = on.then_some(Percent::new(percent));
                self.set_in_profile(world, |it| &mut it.pull_errors, percent);
            }
            ClusterFault::SlowStart(percent) => {
                let percent = on.then_some(Percent::new(percent));
                self.set_in_profile(world, |it| &mut it.slow_start, percent);
            }
            ClusterFault::SlowStop(stop) => {
                self.set_in_profile(world, |it| &mut it.stop, on.then_some(stop));
            }
            ClusterFault::KubeletRejects(pods) => {
                let rejection = on.then_some(Rejection::UnexpectedAdmissionError);
                world.set_rejection(rejection, Some(pods));
            }
            ClusterFault::NeverReady => world.set_never_ready(on),
            ClusterFault::Admission(subject, admission) => {
                world.set_admission(subject, on.then_some(admission))
            }
            ClusterFault::CredentialsExpire => world.set_credentials_expired(on),
            ClusterFault::SlowCollector(delay) => world.set_collector_delay(on.then_some(delay)),
            ClusterFault::ControllersStopped => world.set_controllers_stopped(on),
            ClusterFault::Pod(ref name, fault) => return self.set_on_pod(world, name, fault, on),
        }
        Ok(())
    }

    fn set_on_pod(&self, world: &mut World, name: &str, fault: PodFault, on: bool) -> Answer<()> {
        match fault {
            PodFault::LosesLabel(_) => {
                let label = (labels::FLEET, (!on).then_some(&*self.fleet));
                world.set_labels(name, &[label]).map(drop)
            }
            PodFault::Finalizer(_) => {
                let patch = Patch {
                    finalizers: Some(Vec::from_iter(on.then(|| FINALIZER.to_owned()))),
                    ..Patch::default()
                };
                world.api(OTHER_CLIENT).patch(name, &patch).map(drop)
            }
            PodFault::Unready(_) => world.set_ready(name, !on),
            // The remaining faults cannot be undone.
            _ if !on => Ok(()),
            PodFault::Fails(code) => world.kill_container(name, code, None),
            PodFault::Completes => world.kill_container(name, 0, None),
            PodFault::OutOfMemory => world.end_container(name, &Exit::out_of_memory()),
            PodFault::Evicted => world.disrupt(name, Disruption::Eviction),
            PodFault::Preempted => world.disrupt(name, Disruption::Preemption),
            PodFault::Tainted => world.disrupt(name, Disruption::Taint),
            PodFault::EvictedByNode => match world.pod(name).and_then(|pod| node_of(pod)) {
                Some(_) => world.evict_by_kubelet(name),
                None => Ok(()),
            },
            PodFault::Ends(termination) => world.end_as(name, termination.example()),
            PodFault::StrangerDeletes => world.delete_as_other_client(name).map(drop),
            PodFault::StrangerForces => world.delete_by_force(name).map(drop),
            PodFault::EventLost => {
                world.lose_next_event(name);
                Ok(())
            }
            PodFault::Restarts => world.restart_container(name, &Exit::with_code(1), RESTART_DELAY),
        }
    }

    /// Sets a field of the cluster's profile, or restores it if `value` is `None`.
    fn set_in_profile<T: Copy>(
        &mut self,
        world: &mut World,
        field: fn(&mut FaultProfile) -> &mut T,
        value: Option<T>,
    ) {
        let mut profile = world.fault_profile().clone();
        *field(&mut profile) = value.unwrap_or(*field(&mut self.baseline));
        world.set_fault_profile(profile);
    }

    fn replace_node(&mut self, world: &mut World, node: &str) {
        world.lose_node(node);
        self.spare_nodes += 1;
        world.add_node(&format!("spare-{}", self.spare_nodes));
    }
}

/// Revokes or grants the permission that requests of type `verb` need.
fn set_denied(world: &mut World, verb: Verb, is_denied: bool) {
    let (kind, verb) = match verb {
        Verb::Create => (Kind::Pods, fake::Verb::Create),
        Verb::Delete => (Kind::Pods, fake::Verb::Delete),
        Verb::Patch => (Kind::Pods, fake::Verb::Patch),
        Verb::List => (Kind::Pods, fake::Verb::List),
        Verb::Watch => (Kind::Pods, fake::Verb::Watch),
        Verb::Claim => (Kind::Claims, fake::Verb::Create),
        Verb::Lease => (Kind::Leases, fake::Verb::Update),
    };
    match is_denied {
        true => world.deny(kind, verb),
        false => world.permit(kind, verb),
    }
}

fn add_second_owner(world: &mut World) {
    world.add_owner(SECOND_OWNER);
    world.set_webhook(Some(Webhook {
        owner: Some(OwnerReference {
            api_version: "v1".into(),
            kind: "ConfigMap".into(),
            name: SECOND_OWNER.into(),
            uid: SECOND_OWNER.into(),
        }),
        ..Webhook::default()
    }));
}

fn node_of(pod: &Pod) -> Option<&str> {
    pod.spec.node_name.as_deref()
}

/// Returns the names of the pods whose node matches.
fn pods_on(world: &World, matches: impl Fn(&str) -> bool) -> Vec<String> {
    let pods = world.pods();
    let pods = pods.filter(|pod| node_of(pod).is_some_and(&matches));
    pods.map(|pod| pod.metadata.name.clone()).collect()
}

fn is_spot(node: &str) -> bool {
    node != ON_DEMAND
}

fn cordon_spot_nodes(world: &mut World) {
    let nodes = world.nodes().keys().filter(|node| is_spot(node));
    for node in Vec::from_iter(nodes.cloned()) {
        world.cordon(&node);
    }
}

fn preempt_spot_pods(world: &mut World) {
    cordon_spot_nodes(world);
    for pod in pods_on(world, is_spot) {
        let _ = world.disrupt(&pod, Disruption::Preemption);
    }
}

/// Cordons a node and labels its pods as displaced, or undoes both.
fn set_draining(world: &mut World, node: &str, is_draining: bool) {
    match is_draining {
        true => world.cordon(node),
        false => world.uncordon(node),
    };
    for pod in pods_on(world, |it| it == node) {
        let _ = world.set_labels(&pod, &[(labels::DISPLACED, is_draining.then_some("true"))]);
    }
}
