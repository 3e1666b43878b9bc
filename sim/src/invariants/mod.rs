//! The invariants of a fleet, one per module. They are checked from the outside: against the true
//! state of the cluster and the controllers' inputs and outputs, never against a controller's
//! internal beliefs.

mod api_budget;
mod bounded_start_attempts;
mod bounded_state;
mod busy_executors_stay;
pub mod controller_model;
mod convergence;
mod core_properties;
mod cost_budget;
mod drain_deadlines;
mod exclusive_claims;
pub mod executor;
mod executor_limit;
mod fact;
mod fair_quota;
pub mod ground_truth;
mod halts_keep_probing;
mod justified_deletes;
mod labels_and_owner;
mod loss_reporting;
mod memory_after_oom;
mod monotonic_view;
mod no_halt_after_work;
mod no_leaked_pods;
mod no_phantom_executors;
mod one_open_write;
mod orders_survive;
mod paced_creates;
mod pending_limit;
mod private_pool_claims;
mod probed_outage;
pub mod properties;
mod retained_pods;
mod rollout_availability;
mod serving_executors_stay;
mod slowing_retries;
mod status_explains_shortfall;
mod termination;
mod unique_ids;
mod verdict;

pub use convergence::unconverged_reason;
pub use fact::{Fact, FactKind};
pub use ground_truth::GroundTruth;
pub(crate) use termination::Injected;

use evenkeel::core::{
    Config, Controller, ExecutorId, Group, Name, Revision, Span, Time, Uid, observed::Input,
};
use std::{collections::BTreeSet, sync::Arc};

/// UID of the extra owner that the simulated webhook adds to pods. It is not an owner that the
/// fleet sets.
pub(crate) const SECOND_OWNER: &str = "second";

/// Result of an invariant check. The error describes the violation.
pub type Result = std::result::Result<(), String>;

/// Returns a failed check with the given description.
fn violated(message: String) -> Result {
    Err(message)
}

/// State of a fleet at the point where it should have converged.
#[derive(Debug)]
pub struct ConvergedFleet<'a> {
    /// Number of the running controller process.
    pub process: u32,
    /// The controller of that process.
    pub controller: &'a Controller,
    /// Groups whose pods can never start.
    pub broken_groups: &'a BTreeSet<Group>,
    /// How long the fleet has been observed since it converged. Zero if it never converged.
    pub stable_for: Span,
    /// Whether no further activity is expected, such as replacing executors because of their age.
    pub is_quiet: bool,
}

impl ConvergedFleet<'_> {
    /// COST: returns whether the controller has stopped creating executors because the time or cost
    /// budget is exhausted.
    fn is_budget_exhausted(&self, ground_truth: &GroundTruth) -> bool {
        let snapshot = self.controller.snapshot();
        let at = snapshot.spent_out_at(&ground_truth.config);
        at.is_some_and(|at| at <= snapshot.now())
    }
}

/// A property that must hold in every simulation run.
pub trait Invariant: dyn_clone::DynClone + Send {
    /// Returns the invariant's id, such as `S1`.
    fn name(&self) -> &'static str;

    /// Returns the kinds of facts that [`check`](Self::check) is called for.
    fn fact_kinds(&self) -> &'static [FactKind];

    /// Checks one fact. The ground truth does not include the fact yet.
    ///
    /// # Errors
    /// Returns a description of the violation if the invariant does not hold.
    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result;

    /// Returns whether the invariant keeps its own state between inputs, in addition to the ground
    /// truth.
    fn is_stateful(&self) -> bool {
        false
    }

    /// Called when the fleet appears to have converged, at the start of the observation period.
    fn on_converged(&mut self) {}

    /// Checks the fleet after it has stayed converged for a while, or has failed to converge in
    /// time.
    ///
    /// # Errors
    /// Returns a description of the violation if the invariant does not hold.
    fn check_converged(
        &mut self,
        _ground_truth: &GroundTruth,
        _converged: &ConvergedFleet<'_>,
    ) -> Result {
        Ok(())
    }
}

dyn_clone::clone_trait_object!(Invariant);

/// A violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Id of the violated invariant, such as `S1`.
    pub invariant: &'static str,
    /// Simulation time of the violation.
    pub at: Time,
    /// Description of the violation.
    pub what: String,
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            invariant,
            at,
            what,
        } = self;
        write!(f, "{invariant} violated at {} ms: {what}", at.0)
    }
}

/// Checks a set of invariants against a shared ground truth, and keeps the first violation.
#[derive(Clone)]
pub struct Checker {
    ground_truth: GroundTruth,
    invariants: Vec<Box<dyn Invariant>>,
    /// For each kind of fact, the indexes of the invariants that check it.
    subscribers: [Vec<usize>; FactKind::COUNT],
    core_properties: core_properties::CoreProperties,
    violation: Option<Violation>,
}

impl Checker {
    /// Creates a checker with all invariants.
    #[must_use]
    pub fn new(fleet: Name, config: Arc<Config>) -> Self {
        Self::with_invariants(fleet, config, all_invariants())
    }

    /// Creates a checker with only the stateless invariants, so that its future results depend on
    /// the ground truth alone.
    #[must_use]
    pub fn stateless(fleet: Name, config: Arc<Config>) -> Self {
        let mut invariants = all_invariants();
        invariants.retain(|invariant| !invariant.is_stateful());
        Self::with_invariants(fleet, config, invariants)
    }

    /// Creates a checker with the given invariants. S12 is always checked in addition.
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

    /// Replaces the config that the invariants assume.
    pub fn set_config(&mut self, config: Arc<Config>) {
        self.ground_truth.config = config;
    }

    /// Records that claims were deleted by a fault.
    pub fn mark_claims_lost(&mut self) {
        self.ground_truth.claims_lost = true;
    }

    /// Records that a faulty list omitted these pods, so the controller cannot be blamed for
    /// considering them gone.
    pub fn mark_omitted(&mut self, names: &[Name]) {
        self.ground_truth.mark_omitted(names);
    }

    /// Records that a fault terminated the pod with this UID, as its views show from revision
    /// `since`.
    pub(crate) fn mark_terminated(&mut self, uid: Uid, since: Revision, injected: Injected) {
        self.ground_truth.injected.record(uid, since, injected);
    }

    /// Records that a back end has forgotten how the executor's job ended, so a controller that has
    /// not seen the end may report it as a failure.
    #[cfg(feature = "backend")]
    pub(crate) fn mark_end_unknown(&mut self, executor: ExecutorId) {
        if let Some((_, end)) = self.ground_truth.ends.get_mut(&executor) {
            *end = ground_truth::End::Refused;
        }
    }

    /// Returns whether `input` carries older data than this process has already received.
    #[must_use]
    pub fn is_stale(&self, process: u32, input: &Input) -> bool {
        monotonic_view::is_stale(&self.ground_truth, process, input)
    }

    /// Returns the ground truth that the invariants are checked against.
    #[must_use]
    pub fn ground_truth(&self) -> &GroundTruth {
        &self.ground_truth
    }

    /// Removes finished executors from the ground truth once they can no longer affect a check.
    /// `may_have_events` returns whether further events about an executor may still arrive.
    pub fn prune(&mut self, may_have_events: impl Fn(ExecutorId) -> bool) {
        for model in self.ground_truth.processes.values_mut() {
            model.prune(&may_have_events);
        }
    }

    /// Returns the first violation, if any.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.violation.as_ref()
    }

    /// Checks a fact against the invariants, then applies it to the ground truth.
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

    /// Called just before a controller handles an input. Periodically runs the input on a copy of
    /// the controller, for S12.
    pub fn before_input(&mut self, process: u32, controller: &Controller, at: Time, input: &Input) {
        if let Err(message) = self.core_properties.sample(process, controller, at, input) {
            self.report_violation(self.ground_truth.now, "S12", message);
        }
    }

    /// Notifies the invariants that the fleet appears to have converged.
    pub fn on_converged(&mut self) {
        for invariant in &mut self.invariants {
            invariant.on_converged();
        }
    }

    /// Runs the final checks, after the fleet has stayed converged for a while or has failed to
    /// converge in time.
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

    /// Records a violation that was detected outside the checker, unless one is already recorded.
    pub fn report_violation(&mut self, at: Time, invariant: &'static str, message: String) {
        self.violation.get_or_insert(Violation {
            invariant,
            at,
            what: message,
        });
    }
}

/// Returns all invariants.
#[must_use]
pub fn all_invariants() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::<executor_limit::ExecutorLimit>::default(),
        Box::<no_leaked_pods::NoLeakedPods>::default(),
        Box::<retained_pods::RetainedPods>::default(),
        Box::<unique_ids::UniqueIds>::default(),
        Box::<justified_deletes::JustifiedDeletes>::default(),
        Box::<one_open_write::OneOpenWrite>::default(),
        Box::<api_budget::ApiBudget>::default(),
        Box::<loss_reporting::LossReporting>::default(),
        Box::<pending_limit::PendingLimit>::default(),
        Box::<labels_and_owner::LabelsAndOwner>::default(),
        Box::<exclusive_claims::ExclusiveClaims>::default(),
        Box::<private_pool_claims::PrivatePoolClaims>::default(),
        Box::<bounded_state::BoundedState>::default(),
        Box::<monotonic_view::MonotonicView>::default(),
        Box::<memory_after_oom::MemoryAfterOom>::default(),
        Box::<cost_budget::CostBudget>::default(),
        Box::<rollout_availability::RolloutAvailability>::default(),
        Box::<paced_creates::PacedCreates>::default(),
        Box::<slowing_retries::SlowingRetries>::default(),
        Box::<probed_outage::ProbedOutage>::default(),
        Box::<serving_executors_stay::ServingExecutorsStay>::default(),
        Box::<drain_deadlines::DrainDeadlines>::default(),
        Box::<orders_survive::OrdersSurvive>::default(),
        Box::<convergence::Convergence>::default(),
        Box::<fair_quota::FairQuota>::default(),
        Box::<no_halt_after_work::NoHaltAfterWork>::default(),
        Box::<halts_keep_probing::HaltsKeepProbing>::default(),
        Box::<busy_executors_stay::BusyExecutorsStay>::default(),
        Box::<no_phantom_executors::NoPhantomExecutors>::default(),
        Box::<bounded_start_attempts::BoundedStartAttempts>::default(),
        Box::<status_explains_shortfall::StatusExplainsShortfall>::default(),
        Box::<verdict::VerdictIsTrue>::default(),
    ]
}

impl std::fmt::Debug for Checker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Checker")
            .field("ground_truth", &self.ground_truth)
            .field("violation", &self.violation)
            .finish_non_exhaustive()
    }
}
