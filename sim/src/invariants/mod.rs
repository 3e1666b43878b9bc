//! Judges: the invariants of a fleet, each in a room of its own, looked at from outside: by what is true in the cluster
//! and by what controllers were told and say, never by what they believe.

mod api_budget;
mod bounded_start_attempts;
mod bounded_state;
pub mod controller_model;
mod convergence;
mod core_properties;
mod cost_budget;
mod exclusive_claims;
pub mod executor;
mod executor_limit;
mod fact;
pub mod ground_truth;
mod justified_deletes;
mod labels_and_owner;
mod loss_reporting;
mod memory_after_oom;
mod monotonic_view;
mod no_leaked_pods;
mod no_phantom_executors;
mod one_open_write;
mod pending_limit;
pub mod properties;
mod status_explains_shortfall;
mod unique_ids;

pub use convergence::unconverged_reason;
pub use fact::{Fact, FactKind};
pub use ground_truth::GroundTruth;

use evenkeel::core::{Config, Controller, ExecutorId, Group, Input, Name, Span, Time};
use std::{collections::BTreeSet, sync::Arc};

/// The UID of an owner that a webhook of the story's gives to pods: not one of ours.
pub(crate) const SECOND_OWNER: &str = "second";

/// What a checker finds: nothing, or in words what is wrong.
pub type Result = std::result::Result<(), String>;

/// An invariant that is broken.
fn violated(message: String) -> Result {
    Err(message)
}

/// How things stand when a fleet should have come to rest.
#[derive(Debug)]
pub struct ConvergedFleet<'a> {
    /// The controller that runs.
    pub process: u32,
    /// That controller.
    pub controller: &'a Controller,
    /// Groups whose pods can never start.
    pub broken_groups: &'a BTreeSet<Group>,
    /// How long it has been at rest.
    pub stable_for: Span,
    /// Nothing is to be done any more: no executor is replaced for its age.
    pub is_quiet: bool,
}

impl ConvergedFleet<'_> {
    /// COST: whether no more executors are made, since they have used up what they may.
    fn is_budget_exhausted(&self, ground_truth: &GroundTruth) -> bool {
        let snapshot = self.controller.snapshot();
        let at = snapshot.spent_out_at(&ground_truth.config);
        at.is_some_and(|at| at <= snapshot.now())
    }
}

/// One invariant.
pub trait Invariant: dyn_clone::DynClone + Send {
    /// Its name, as `S1`.
    fn name(&self) -> &'static str;

    /// The kinds of facts that it looks at.
    fn fact_kinds(&self) -> &'static [FactKind];

    /// Looks at a fact. `truth` is as it was right before.
    ///
    /// # Errors
    /// The invariant is broken; how, in words.
    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result;

    /// Whether it keeps more than the ledger has from one input to the next.
    fn is_stateful(&self) -> bool {
        false
    }

    /// The fleet seems to have come to rest: from here on it is watched.
    fn on_converged(&mut self) {}

    /// It has been at rest for a while, or has not come to rest in time.
    ///
    /// # Errors
    /// As [`look`](Self::look).
    fn check_converged(
        &mut self,
        _ground_truth: &GroundTruth,
        _converged: &ConvergedFleet<'_>,
    ) -> Result {
        Ok(())
    }
}

dyn_clone::clone_trait_object!(Invariant);

/// A broken invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Which.
    pub invariant: &'static str,
    /// When, by the world's clock.
    pub at: Time,
    /// How, in words.
    pub what: String,
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            invariant,
            at,
            what,
        } = self;
        write!(f, "{invariant} is broken at {} ms: {what}", at.0)
    }
}

/// All checkers, and the ledger that they share.
#[derive(Clone)]
pub struct Checker {
    ground_truth: GroundTruth,
    invariants: Vec<Box<dyn Invariant>>,
    /// For each kind of fact, who looks at it.
    subscribers: [Vec<usize>; FactKind::COUNT],
    core_properties: core_properties::CoreProperties,
    violation: Option<Violation>,
}

impl Checker {
    /// A judge with every invariant.
    #[must_use]
    pub fn new(fleet: Name, config: Arc<Config>) -> Self {
        Self::with_invariants(fleet, config, all_invariants())
    }

    /// A judge with those invariants that need nothing but the ledger: what it thinks of what happens next depends on
    /// nothing else.
    #[must_use]
    pub fn stateless(fleet: Name, config: Arc<Config>) -> Self {
        let mut invariants = all_invariants();
        invariants.retain(|invariant| !invariant.is_stateful());
        Self::with_invariants(fleet, config, invariants)
    }

    /// A judge with these checkers, and S12.
    #[must_use]
    pub fn with_invariants(
        fleet: Name,
        config: Arc<Config>,
        invariants: Vec<Box<dyn Invariant>>,
    ) -> Self {
        let mut subscribers: [Vec<usize>; FactKind::COUNT] = Default::default();
        for (index, invariant) in invariants.iter().enumerate() {
            for kind in invariant.fact_kinds() {
                subscribers[*kind as usize].push(index);
            }
        }
        Self {
            ground_truth: GroundTruth::new(fleet, config),
            invariants,
            subscribers,
            core_properties: core_properties::CoreProperties::default(),
            violation: None,
        }
    }

    /// Claims were deleted.
    pub fn mark_claims_lost(&mut self) {
        self.ground_truth.claims_lost = true;
    }

    /// A listing lacks these pods, and should not: who reads it can't know better.
    pub fn mark_omitted(&mut self, names: &[Name]) {
        self.ground_truth.mark_omitted(names);
    }

    /// Whether that shows a controller what is older than what it was shown before.
    #[must_use]
    pub fn is_stale(&self, process: u32, input: &Input) -> bool {
        monotonic_view::is_stale(&self.ground_truth, process, input)
    }

    /// The ledger.
    #[must_use]
    pub fn ground_truth(&self) -> &GroundTruth {
        &self.ground_truth
    }

    /// Of executors that are over, only what can count still is kept in the ledger. `comes`: whether something may be
    /// seen yet of one.
    pub fn prune(&mut self, may_have_events: impl Fn(ExecutorId) -> bool) {
        for model in self.ground_truth.processes.values_mut() {
            model.prune(&may_have_events);
        }
    }

    /// The first broken invariant.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.violation.as_ref()
    }

    /// Looks at a fact, then takes it in.
    pub fn observe(&mut self, now: Time, fact: &Fact<'_>) {
        self.ground_truth.now = now;
        if self.violation.is_none() {
            for index in &self.subscribers[fact.kind() as usize] {
                let subscriber = &mut self.invariants[*index];
                if let Err(message) = subscriber.check(fact, &self.ground_truth) {
                    let invariant = subscriber.name();
                    self.violation = Some(Violation {
                        invariant,
                        at: now,
                        what: message,
                    });
                    break;
                }
            }
            if let Err(message) = self.core_properties.check(fact, &self.ground_truth) {
                self.report_violation(now, "S12", message);
            }
        }
        self.ground_truth.apply(fact);
    }

    /// Right before an input is given: now and then a copy of the controller is asked what it would do.
    pub fn before_input(&mut self, process: u32, controller: &Controller, at: Time, input: &Input) {
        if let Err(message) = self.core_properties.sample(process, controller, at, input) {
            self.report_violation(self.ground_truth.now, "S12", message);
        }
    }

    /// The fleet seems to have come to rest.
    pub fn on_converged(&mut self) {
        for invariant in &mut self.invariants {
            invariant.on_converged();
        }
    }

    /// The fleet has been at rest for a while, or should have been.
    pub fn check_converged(&mut self, now: Time, converged: &ConvergedFleet<'_>) {
        self.ground_truth.now = now;
        for subscriber in &mut self.invariants {
            if self.violation.is_none()
                && let Err(message) = subscriber.check_converged(&self.ground_truth, converged)
            {
                let invariant = subscriber.name();
                self.violation = Some(Violation {
                    invariant,
                    at: now,
                    what: message,
                });
            }
        }
    }

    /// Notes a broken invariant that was found elsewhere, if it is the first.
    pub fn report_violation(&mut self, at: Time, invariant: &'static str, message: String) {
        self.violation.get_or_insert(Violation {
            invariant,
            at,
            what: message,
        });
    }
}

fn all_invariants() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::<executor_limit::ExecutorLimit>::default(),
        Box::<no_leaked_pods::NoLeakedPods>::default(),
        Box::<unique_ids::UniqueIds>::default(),
        Box::<justified_deletes::JustifiedDeletes>::default(),
        Box::<one_open_write::OneOpenWrite>::default(),
        Box::<api_budget::ApiBudget>::default(),
        Box::<loss_reporting::LossReporting>::default(),
        Box::<pending_limit::PendingLimit>::default(),
        Box::<labels_and_owner::LabelsAndOwner>::default(),
        Box::<exclusive_claims::ExclusiveClaims>::default(),
        Box::<bounded_state::BoundedState>::default(),
        Box::<monotonic_view::MonotonicView>::default(),
        Box::<memory_after_oom::MemoryAfterOom>::default(),
        Box::<cost_budget::CostBudget>::default(),
        Box::<convergence::Convergence>::default(),
        Box::<no_phantom_executors::NoPhantomExecutors>::default(),
        Box::<bounded_start_attempts::BoundedStartAttempts>::default(),
        Box::<status_explains_shortfall::StatusExplainsShortfall>::default(),
    ]
}

impl std::fmt::Debug for Checker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Judge")
            .field("truth", &self.ground_truth)
            .field("violation", &self.violation)
            .finish_non_exhaustive()
    }
}
