//! One state of a small world: a controller, the cluster, and what is under way between them.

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
    Controller, ExecutorId, Group, Input, Revision, Span, Time,
    input::{DesiredChange, GroupWish, Memory},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const GROUP: &str = "a";
/// So many inputs in a row are none that one event can need.
pub(super) const MAX_INPUTS_PER_EVENT: u32 = 100;

/// A state.
#[derive(Clone)]
pub struct State {
    pub(super) scope: Arc<Scope>,
    pub(super) now: Time,
    /// The process that lives: the how-manieth.
    pub(super) process: u32,
    pub(super) controller: Controller,
    pub(super) cluster: Cluster,
    pub(super) network: Wire,
    pub(super) engine: Engine,
    /// What a controller left in the lease for the next, and when.
    pub(super) memory: (Time, Memory),
    pub(super) used: BudgetUsed,
    pub(super) checker: Checker,
    /// What went in and came out, where somebody wants to know.
    pub(super) recorder: Option<Recorder>,
}

/// The listing that may come next.
#[derive(Serialize)]
struct Ahead {
    revision: Option<Revision>,
}

/// What was used up on the way to a state.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct BudgetUsed {
    pub faults: u32,
    pub crashes: u32,
    pub creates: u32,
}

/// What the engine does.
#[derive(Clone, Default, Serialize)]
pub(super) struct Engine {
    /// How many of its wishes it has said.
    #[serde(rename = "wishes")]
    pub targets_sent: usize,
    /// Those that run and are known to it as registered.
    pub registered: BTreeSet<ExecutorId>,
    /// Those of whom it told the controller that lives.
    #[serde(rename = "told")]
    pub reported: BTreeSet<ExecutorId>,
    pub draining: BTreeSet<ExecutorId>,
}

impl State {
    /// The first one: a controller has just started, and the engine has said what it wants.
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
            memory: (Time(0), Memory::default()),
            used: BudgetUsed::default(),
            checker,
            recorder,
            scope,
        };
        state.start();
        state
    }

    /// What tells it from other states: what may follow is the same where this is.
    pub fn fingerprint(&self) -> u128 {
        // Whether what was seen last is of the next listing's very revision counts only where that may come late.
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

    /// The invariant that is broken.
    pub fn violation(&self) -> Option<&Violation> {
        self.checker.violation()
    }

    /// More pods were asked for on the way here than are looked at.
    pub fn exceeds_create_limit(&self) -> bool {
        self.used.creates > self.scope.max_creates()
    }

    /// Nothing can go wrong any more.
    pub fn is_budget_exhausted(&self) -> bool {
        self.used.faults == self.scope.faults && self.used.crashes == self.scope.crashes
    }

    /// What was kept.
    pub fn into_recorder(self) -> Recorder {
        self.recorder.unwrap_or_default()
    }

    /// A process starts; the engine says to it what it wants.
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

    /// What the engine wants by now.
    pub(super) fn desired_groups(&self) -> BTreeMap<Group, GroupWish> {
        let target = self.scope.targets[self.engine.targets_sent - 1];
        let spec = GroupWish {
            target,
            maximum: None,
            template: 1,
        };
        BTreeMap::from([(GROUP.into(), spec)])
    }

    /// The ledger forgets who is over: not there, and with nothing under way that could show them.
    pub(super) fn prune_executors(&mut self) {
        let (cluster, network) = (&self.cluster, &self.network);
        let exists = |id| cluster.pods.contains_key(&id);
        let is_in_flight = |id| network.executors().any(|other| other == id);
        self.checker.prune(|id| exists(id) || is_in_flight(id));
    }

    pub(super) fn observe(&mut self, fact: &Fact<'_>) {
        self.checker.observe(self.now, fact);
    }

    /// What is not as it is wanted; None where all is.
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

    /// It is at rest: the judge looks at what is left.
    pub fn check_converged(&mut self) {
        let mut checker = self.checker.clone();
        checker.check_converged(self.now, &self.convergence_context(&BTreeSet::new()));
        self.checker = checker;
    }

    /// It does not come to rest.
    pub fn report_no_convergence(&mut self, message: String) {
        self.checker.report_violation(self.now, "L1", message);
    }
}
