//! Runs the fleet as a Fleet: each process is an operator, whose state machine is the controller's
//! engine, and the pods have several containers and programs.
//!
//! `kubelet` plays the scheduler, the kubelets and the garbage collection of the Lease, and `pod` and
//! `program` what runs in a pod. `operator` connects the state machines to the network, `evictions`
//! has the clients and the webhook, `faults` applies the events, and `checks` has the invariants W1 to W8.
//!
//! The simulation leaves out what the operator cannot distinguish from a task: a worker that hangs
//! after it has answered, a process of a pool that is killed alone, and a release that hangs with
//! an open port while its pod is Ready or its sidecar is down. Its proxies cause none of the cases
//! that need the annotation `main-container`. Its kubelets report each change at once.

mod checks;
mod evictions;
mod faults;
mod kubelet;
mod operator;
mod pod;
mod program;

pub(super) use self::{checks::Deleter, operator::Message};

use self::{operator::Operator, pod::Pod};
use super::{Simulation, network::ScheduledEvent};
use crate::test_case::FleetPlan;
use evenkeel::{
    core::{
        ExecutorId, Group, Name, Span, Time,
        operator::{Coverage, Inherited, Mark, takeover::Takeover},
    },
    fake::World,
};
use std::collections::BTreeMap;

const TICK: Span = Span(500);
const NAMESPACE: &str = "shop";

/// The objects of a Fleet that the fake cluster does not have, and what really runs in its pods.
pub(super) struct Fleet {
    plan: FleetPlan,
    pods: BTreeMap<ExecutorId, Pod>,
    /// When a controller has chosen each pod that no kubelet had seen yet.
    early_choices: BTreeMap<ExecutorId, Time>,
    operators: BTreeMap<u32, Operator>,
    /// The UIDs of the Fleet, its Lease and the operator's installation, while those exist.
    uid: Option<String>,
    lease: Option<String>,
    installation: Option<String>,
    lease_owners: Vec<String>,
    /// Whether the operator has been uninstalled since it last wrote the Lease's owners.
    is_lease_stale: bool,
    objects: u32,
    /// The number of times that the operator has moved, which decides its URL.
    moves: u64,
    /// The content of the Fleet's status.
    stored: Inherited,
    /// The replicas of a deleted Fleet.
    replicas: u64,
    budget: Option<Coverage>,
    /// The marked nodes, each with the end of its drain or the time of its loss.
    marks: BTreeMap<Name, (Mark, Time)>,
    /// The executors whose pods have a copy in another namespace.
    copies: Vec<ExecutorId>,
    /// The replicas of the Deployment, and the stored progress of its takeover.
    deployment: (u64, Option<Takeover>),
    partitioned_until: Time,
    /// Until when a fault of the API server may delay the operator.
    disturbed_until: Time,
    healed_at: Option<Time>,
    /// Whether all pods were evicted once the Fleet had converged.
    has_drained_all: bool,
}

impl Fleet {
    pub fn new(plan: FleetPlan, world: &mut World) -> Self {
        let mut fleet = Self {
            plan,
            pods: BTreeMap::new(),
            early_choices: BTreeMap::new(),
            operators: BTreeMap::new(),
            uid: None,
            lease: None,
            installation: None,
            lease_owners: Vec::new(),
            is_lease_stale: false,
            objects: 0,
            moves: 0,
            stored: Inherited::default(),
            replicas: 0,
            budget: None,
            marks: BTreeMap::new(),
            copies: Vec::new(),
            deployment: (plan.deployment, None),
            partitioned_until: Time(0),
            disturbed_until: Time(0),
            healed_at: None,
            has_drained_all: plan.has_standing_budget,
        };
        fleet.uid = Some(fleet.create_object("fleet", world));
        fleet
    }

    /// Creates an object that can own others, and returns its UID.
    fn create_object(&mut self, kind: &str, world: &mut World) -> String {
        self.objects += 1;
        let uid = format!("{kind}-{}", self.objects);
        world.add_owner(&uid);
        uid
    }
}

/// Returns the operators' time.
fn wall(now: Time) -> Time {
    Time(World::wall(now).as_millisecond().unsigned_abs())
}

impl Simulation {
    fn fleet(&mut self) -> &mut Fleet {
        self.fleet.as_mut().expect("the test case has a Fleet")
    }

    fn group(&self) -> Group {
        self.setup.wishes.keys().next().expect("a group").clone()
    }

    /// Returns the version of the template with this hash.
    fn version_of(&self, template: u64) -> usize {
        let mut versions = self.setup.versions.values().flatten();
        versions.position(|it| *it == template).unwrap_or(0)
    }

    pub(super) fn send_in_fleet(&mut self, delay: Span, message: Message) {
        let event = ScheduledEvent::Fleet(Box::new(message));
        self.schedule(self.world.now().after(delay), event);
    }

    fn tick_fleet(&mut self) {
        self.send_in_fleet(TICK, Message::Tick);
        self.run_cluster();
        self.run_programs();
        for serial in Vec::from_iter(self.fleet().operators.keys().copied()) {
            self.run_operator(serial);
        }
        self.run_evictions();
        self.check_fleet();
    }
}
