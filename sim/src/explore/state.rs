//! One state of the explored model: a controller, the cluster, and the messages in flight between
//! them.

use super::{
    Order, Scope,
    canon::fingerprint,
    cluster::{Cluster, FLEET, MAX_TIMEOUT},
    network::Wire,
};
use crate::{
    invariants::{Checker, ConvergedFleet, Fact, Violation, unconverged_reason},
    recorder::Recorder,
};
use evenkeel::core::{
    Controller, ExecutorId, Group, Revision, Span, Time,
    input::{Checkpoint, DesiredChange, DesiredGroup},
    observed::Input,
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const GROUP: &str = "a";
/// Maximum number of consecutive inputs that one event may cause. Exceeding it indicates a
/// livelock.
pub(super) const MAX_INPUTS_PER_EVENT: u32 = 100;

/// A state of the model.
#[derive(Clone)]
pub struct State {
    pub(super) scope: Arc<Scope>,
    pub(super) now: Time,
    /// The 1-based number of the current controller process.
    pub(super) process: u32,
    pub(super) controller: Controller,
    pub(super) cluster: Cluster,
    pub(super) network: Wire,
    pub(super) engine: Engine,
    /// The state that a controller stored in the lease for its successor, and the time of the
    /// write.
    pub(super) memory: (Time, Checkpoint),
    pub(super) used: BudgetUsed,
    pub(super) checker: Checker,
    /// Records the controller's inputs and outputs, if requested.
    pub(super) recorder: Option<Recorder>,
}

/// The revision that the next list would have. `canon` recognizes this struct by its name.
#[derive(Serialize)]
struct Ahead {
    revision: Option<Revision>,
}

/// The budgets used on the path to a state.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct BudgetUsed {
    pub faults: u32,
    pub crashes: u32,
    pub creates: u32,
}

/// The state of the simulated engine.
#[derive(Clone, Default, Serialize)]
pub(super) struct Engine {
    /// Number of entries of `Scope::targets` that the engine has sent.
    #[serde(rename = "wishes")]
    pub targets_sent: usize,
    /// Running executors that have registered with the engine.
    pub registered: BTreeSet<ExecutorId>,
    /// Executors whose registration has been reported to the current controller.
    #[serde(rename = "told")]
    pub reported: BTreeSet<ExecutorId>,
    pub draining: BTreeSet<ExecutorId>,
}

impl State {
    /// Returns the initial state: a controller has just started and has received the first target.
    pub fn initial(scope: Arc<Scope>, recorder: Option<Recorder>) -> Self {
        let config = scope.config();
        let checker = Checker::stateless(FLEET.into(), Arc::new(config.clone()));
        let mut state = Self {
            now: Time(0),
            process: 0,
            controller: Controller::new(config, FLEET.into()),
            cluster: Cluster::default(),
            network: Wire::default(),
            engine: Engine {
                targets_sent: 1,
                ..Engine::default()
            },
            memory: (Time(0), Checkpoint::default()),
            used: BudgetUsed::default(),
            checker,
            recorder,
            scope,
        };
        state.start();
        state
    }

    /// Returns a hash that identifies the state. States with equal fingerprints have the same
    /// possible futures.
    pub fn fingerprint(&self) -> u128 {
        // Whether the last observed revision equals that of the next list matters only if that list
        // can be delayed.
        let can_be_late = self.scope.order == Order::Free || self.used.faults < self.scope.faults;
        let ahead = Ahead {
            revision: can_be_late.then(|| self.cluster.revision()),
        };
        let all = (
            ahead,
            &self.controller,
            self.checker.ground_truth(),
            &self.cluster,
            &self.network,
            &self.engine,
            &self.memory,
            &self.used,
            self.process,
        );
        fingerprint(&all, self.now, MAX_TIMEOUT.0, &|revision| {
            self.cluster.pod_changed_at(revision)
        })
    }

    /// Returns the invariant violation, if any.
    pub fn violation(&self) -> Option<&Violation> {
        self.checker.violation()
    }

    /// Returns whether the path to this state requested more pods than the search bound allows.
    pub fn exceeds_create_limit(&self) -> bool {
        self.used.creates > self.scope.max_creates()
    }

    /// Returns whether the fault and crash budgets are both used up.
    pub fn is_budget_exhausted(&self) -> bool {
        self.used.faults == self.scope.faults && self.used.crashes == self.scope.crashes
    }

    /// Returns the recorded inputs and outputs.
    pub fn into_recorder(self) -> Recorder {
        self.recorder.unwrap_or_default()
    }

    /// Starts a controller process and sends it the desired state.
    fn start(&mut self) {
        self.process += 1;
        self.controller = Controller::new(self.controller.config().clone(), FLEET.into());
        if let Some(recorder) = &mut self.recorder {
            recorder.record_start(self.process, self.now);
        }
        self.observe(&Fact::ProcessStarted {
            process: self.process,
        });
        let whole = Some(self.desired_groups());
        self.handle(Input::Desired(DesiredChange {
            whole,
            ..DesiredChange::default()
        }));
    }

    pub(super) fn crash(&mut self) {
        self.used.crashes += 1;
        if let Some(recorder) = &mut self.recorder {
            recorder.record_death(self.process, self.now);
        }
        self.observe(&Fact::ProcessDied {
            process: self.process,
        });
        for request in &mut self.network.requests {
            request.awaited = None;
        }
        let requests = std::mem::take(&mut self.network.requests);
        self.network = Wire {
            requests,
            ..Wire::default()
        };
        self.engine.reported.clear();
        self.engine.draining.clear();
        self.start();
    }

    /// Returns the engine's current desired state.
    pub(super) fn desired_groups(&self) -> BTreeMap<Group, DesiredGroup> {
        let target = self.scope.targets[self.engine.targets_sent - 1];
        let spec = DesiredGroup {
            target,
            maximum: None,
            template: 1,
        };
        BTreeMap::from([(GROUP.into(), spec)])
    }

    /// Drops the checker's records of executors that have no pod and appear in no in-flight
    /// message.
    pub(super) fn prune_executors(&mut self) {
        let (cluster, network) = (&self.cluster, &self.network);
        let exists = |id| cluster.pods.contains_key(&id);
        let is_in_flight = |id| network.executors().any(|other| other == id);
        self.checker.prune(|id| exists(id) || is_in_flight(id));
    }

    pub(super) fn observe(&mut self, fact: &Fact<'_>) {
        self.checker.observe(self.now, fact);
    }

    /// Describes how the fleet differs from the desired state, or returns `None` if it matches.
    pub fn difference_from_desired(&self) -> Option<String> {
        unconverged_reason(
            self.checker.ground_truth(),
            &self.convergence_context(&BTreeSet::new()),
        )
    }

    fn convergence_context<'a>(&'a self, broken: &'a BTreeSet<Group>) -> ConvergedFleet<'a> {
        ConvergedFleet {
            process: self.process,
            controller: &self.controller,
            broken_groups: broken,
            stable_for: Span(0),
            is_quiet: true,
        }
    }

    /// Checks the invariants that must hold once the fleet has converged.
    pub fn check_converged(&mut self) {
        let mut checker = self.checker.clone();
        checker.check_converged(self.now, &self.convergence_context(&BTreeSet::new()));
        self.checker = checker;
    }

    /// Records a failure to converge as a violation of L1.
    pub fn report_no_convergence(&mut self, message: String) {
        self.checker.report_violation(self.now, "L1", message);
    }
}
