//! The test case of a simulated Fleet.

use super::{evictions::Evictions, simulation::Simulation};
use crate::{
    case_file::{self, ExpectedViolation, ParseError},
    search::{Case, RunSummary},
};
use evenkeel::core::Time;
use serde::{Deserialize, Serialize};

const TARGET: &str = "operator";

/// A seed, which chooses the Fleet, and the faults of its run.
///
/// A fault is stored as the state of the random generator from which it is drawn, so a change to the
/// simulation changes what a stored test case does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestCase {
    seed: u64,
    evictions: bool,
    /// `None` if the run draws its own faults.
    faults: Option<Vec<(Time, u64)>>,
}

impl TestCase {
    /// Generates a Fleet and its faults.
    #[must_use]
    pub fn generate(seed: u64) -> Self {
        Self {
            seed,
            evictions: false,
            faults: None,
        }
    }

    /// Like [`generate`](Self::generate), with node drains whose evictions the webhook answers. In
    /// even seeds, another client also deletes pods while copies of their creates are in flight.
    #[must_use]
    pub fn with_evictions(seed: u64) -> Self {
        Self {
            evictions: true,
            ..Self::generate(seed)
        }
    }

    fn simulation(&self, with_timeline: bool) -> Simulation {
        let mut simulation = Simulation::new(self.seed, with_timeline);
        // A separate generator leaves the other choices of a seed as they are in `run_basic`.
        (simulation.plan).vary(&mut fastrand::Rng::with_seed(!self.seed));
        simulation.evictions = self.evictions.then(Evictions::default);
        simulation.has_late_copies = self.evictions && self.seed.is_multiple_of(2);
        simulation.scripted_faults = self.faults.clone().map(Into::into);
        simulation
    }
}

impl Case for TestCase {
    type Event = u64;

    fn run(&self, with_timeline: bool) -> RunSummary {
        self.simulation(with_timeline).run()
    }

    fn events(&self) -> Vec<(Time, u64)> {
        self.faults.clone().unwrap_or_else(|| {
            let mut simulation = self.simulation(false);
            simulation.run();
            simulation.injected_faults
        })
    }

    fn set_events(&mut self, events: Vec<(Time, u64)>) {
        self.faults = Some(events);
    }

    fn from_yaml(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        case_file::deserialize(TARGET, text)
    }

    fn to_yaml(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String {
        case_file::serialize(TARGET, self, expected, timeline)
    }
}
