//! The faults that close no connection: dead and unreachable nodes, hangs, and cut links.

use crate::{
    hosts::links::{Cut, Direction, Peers, Shape},
    state::State,
    trace::seconds,
};
use evenkeel::{Span, Time, api::pod::Pod};
use evenkeel_sim::cluster_fault::ClusterFault;
use fastrand::Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The names of the cuts between the driver and the API server.
pub(crate) const REQUESTS: &str = "requests";
pub(crate) const RESPONSES: &str = "responses";

/// A kind of silence, with its parameters other than its victim and its duration.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Silence {
    /// A machine dies, and is replaced later. Its Node object is deleted either now or then.
    DeadNode {
        is_deleted_now: bool,
    },
    /// A kubelet loses the API server, while its workers keep running.
    UnreachableNode {
        /// How the workers are cut off too, if they are.
        shape: Option<Shape>,
        /// Whether someone deletes the Node object, so that its pods are collected.
        is_deleted: bool,
        /// How much longer than its workers the kubelet needs to reconnect.
        kubelet_delay: Span,
    },
    Hang {
        is_permanent: bool,
    },
    Partition {
        scope: Scope,
        shape: Shape,
    },
    /// The link between the driver and the API server is cut.
    Api(Direction),
}

/// The workers that a partition cuts off.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scope {
    Pod,
    Node,
    All,
}

/// The silences that have not ended.
#[derive(Default)]
pub(crate) struct Silences {
    pub dead_nodes: BTreeSet<String>,
    /// The nodes that seem to be down, but whose workers run.
    pub unreachable_nodes: BTreeSet<String>,
    pub frozen_hosts: BTreeSet<String>,
    /// The hosts whose disks are full, each with the end of that.
    pub full_disks: BTreeMap<String, Time>,
    /// Each cut by its number.
    pub cuts: BTreeMap<usize, Cut>,
}

impl Silence {
    pub fn dead_node(rng: &mut Rng) -> Self {
        let is_deleted_now = rng.bool();
        Self::DeadNode { is_deleted_now }
    }

    pub fn unreachable_node(rng: &mut Rng) -> Self {
        Self::UnreachableNode {
            shape: [None, Some(Shape::TOTAL), Some(shape(rng))][rng.usize(..3)],
            is_deleted: rng.u8(..3) > 0,
            kubelet_delay: Span(rng.u64(1000..30_000)),
        }
    }

    pub fn hang(rng: &mut Rng) -> Self {
        let is_permanent = rng.u8(..3) == 0;
        Self::Hang { is_permanent }
    }

    pub fn partition(rng: &mut Rng) -> Self {
        let scope = [Scope::Pod, Scope::Pod, Scope::Node, Scope::All][rng.usize(..4)];
        let mut shape = shape(rng);
        if matches!(scope, Scope::All) {
            shape.peers = Peers::Driver;
        }
        Self::Partition { scope, shape }
    }

    pub fn api(rng: &mut Rng) -> Self {
        Self::Api(shape(rng).direction)
    }

    /// Returns the time until a silence that `lasts` this long has ended completely.
    pub fn duration(self, lasts: Span) -> Span {
        match self {
            Self::UnreachableNode { kubelet_delay, .. } => Span(lasts.0 + kubelet_delay.0),
            Self::Hang { is_permanent: true } => Span(0),
            _ => lasts,
        }
    }
}

fn shape(rng: &mut Rng) -> Shape {
    use Direction::{Both, Incoming, Outgoing};
    Shape {
        peers: [Peers::All, Peers::All, Peers::Driver, Peers::Workers][rng.usize(..4)],
        direction: [Both, Both, Outgoing, Incoming][rng.usize(..4)],
    }
}

impl State {
    /// Returns a description of the silence, or `None` if it has no victim.
    pub(super) fn silence(&mut self, kind: Silence, victim: u32, lasts: Span) -> Option<String> {
        let (end, duration) = (self.now().after(lasts), seconds(lasts.0));
        let pod = self.running_pod(victim);
        Some(match kind {
            Silence::DeadNode { is_deleted_now } => {
                let (node, pods) = self.node_of(&*pod?)?;
                self.kill_node(node.clone(), is_deleted_now, end);
                format!("node {node} is lost with {}", names(&pods))
            }
            Silence::UnreachableNode {
                shape,
                is_deleted,
                kubelet_delay,
            } => {
                let (node, pods) = self.node_of(&*pod?)?;
                self.disconnect_node(node.clone(), is_deleted, end.after(kubelet_delay));
                let deleted = if is_deleted { " and deleted" } else { "" };
                let workers = match shape {
                    Some(shape) => self.cut(&pods, shape, end),
                    None => format!("keeps running {}", names(&pods)),
                };
                let and = if shape.is_some() { "and" } else { "but" };
                format!("node {node} is unreachable{deleted} for {duration}, {and} {workers}")
            }
            Silence::Hang { is_permanent } => {
                let pod = pod?;
                let host = pod.status.pod_ip.clone()?;
                self.freeze(host, (!is_permanent).then_some(end))?;
                match is_permanent {
                    true => format!("the worker in {} hangs forever", pod.metadata.name),
                    false => format!("the worker in {} hangs for {duration}", pod.metadata.name),
                }
            }
            Silence::Partition { scope, shape } => {
                let pod = pod?;
                let pods = match scope {
                    Scope::Pod => vec![pod],
                    Scope::Node => self.node_of(&pod)?.1,
                    Scope::All => self.running_pods(),
                };
                format!("for {duration}, {}", self.cut(&pods, shape, end))
            }
            Silence::Api(direction) => {
                let (names, what): (&[_], _) = match direction {
                    Direction::Both => (&[REQUESTS, RESPONSES], "between the driver and"),
                    Direction::Outgoing => (&[REQUESTS], "from the driver to"),
                    Direction::Incoming => (&[RESPONSES], "to the driver from"),
                };
                (names.iter()).for_each(|name| self.end_after(name, lasts, None));
                format!("for {duration}, no message passes {what} the API server")
            }
        })
    }

    /// Stops a host's process until `end`, or forever. Returns `None` if it is already stopped.
    pub(super) fn freeze(&mut self, host: String, end: Option<Time>) -> Option<()> {
        (self.silences.frozen_hosts.insert(host.clone())).then_some(())?;
        if let Some(end) = end {
            self.heal_at(end, move |state| {
                state.silences.frozen_hosts.remove(&host);
            });
        }
        Some(())
    }

    pub(super) fn heal_at(&mut self, at: Time, heal: impl FnOnce(&mut Self) + Send + 'static) {
        self.set_timer(at, |state| {
            state.pods_changed = true;
            heal(state);
        });
    }

    /// Returns the pod's node, with all pods that run on it.
    fn node_of(&self, pod: &Pod) -> Option<(String, Vec<Arc<Pod>>)> {
        let mut pods = self.running_pods();
        pods.retain(|it| it.spec.node_name == pod.spec.node_name);
        Some((pod.spec.node_name.clone()?, pods))
    }

    /// Stops the node's kubelet, and returns the fault, which the caller ends.
    fn take_node_down(&mut self, node: &str, is_deleted: bool, returns: bool) -> ClusterFault {
        let fault = ClusterFault::NodeDown {
            node: node.into(),
            is_deleted,
            returns,
        };
        self.injector.start(&mut self.world, &fault);
        fault
    }

    fn kill_node(&mut self, node: String, is_deleted_now: bool, replaced_at: Time) {
        let fault = self.take_node_down(&node, is_deleted_now, false);
        self.silences.dead_nodes.insert(node);
        self.set_timer(replaced_at, move |state| {
            state.injector.end(&mut state.world, &fault);
        });
    }

    fn disconnect_node(&mut self, node: String, is_deleted: bool, returns_at: Time) {
        let fault = self.take_node_down(&node, is_deleted, true);
        self.silences.unreachable_nodes.insert(node.clone());
        self.heal_at(returns_at, move |state| {
            state.silences.unreachable_nodes.remove(&node);
            state.injector.end(&mut state.world, &fault);
            state.record(format!("node {node} is back"));
        });
    }

    /// Cuts the pods' links until `end`, and describes the cut.
    fn cut(&mut self, pods: &[Arc<Pod>], shape: Shape, end: Time) -> String {
        // Channels offer no way to stop only some messages.
        let shape = if self.has_network {
            shape
        } else {
            Shape::TOTAL
        };
        let hosts = pods.iter().filter_map(|pod| pod.status.pod_ip.clone());
        let (number, hosts) = (self.log.faults.len(), hosts.collect());
        self.silences.cuts.insert(number, Cut { hosts, shape });
        self.excuse_retransmissions(end);
        if self.has_network && shape.peers != Peers::Driver {
            // Other workers may wait for these.
            let lasts = end.since(self.now());
            self.each_fleet(|fleet| fleet.checks.duties.extend(lasts));
        }
        let (pods, peers) = (names(pods), shape.peers.name());
        let healed = format!("the links of {pods} heal");
        self.heal_at(end, move |state| {
            state.silences.cuts.remove(&number);
            state.record(healed);
        });
        match shape.direction {
            Direction::Both => format!("no message passes between {pods} and {peers}"),
            Direction::Outgoing => format!("no message passes from {pods} to {peers}"),
            Direction::Incoming => format!("no message passes to {pods} from {peers}"),
        }
    }
}

impl Peers {
    fn name(self) -> &'static str {
        match self {
            Self::All => "the other processes",
            Self::Driver => "the driver",
            Self::Workers => "the other workers",
        }
    }
}

fn names(pods: &[Arc<Pod>]) -> String {
    Vec::from_iter(pods.iter().map(|pod| pod.metadata.name.as_str())).join(", ")
}
