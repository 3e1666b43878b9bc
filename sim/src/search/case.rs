//! The interface of a simulation's test cases to the seed loop, the shrinker and the replay.

use crate::{
    case_file::{ExpectedViolation, ParseError},
    invariants::Violation,
};
use evenkeel::core::{Status, Time};
use std::collections::BTreeMap;

/// A function that simplifies one aspect of a test case.
pub type Simplify<C> = Box<dyn Fn(&mut C)>;

/// A test case of one of the simulations. Every run of it is identical.
pub trait Case: Clone + PartialEq + Send {
    /// A fault or another timed event.
    type Event: Clone;

    /// Runs the test case, and checks the invariants of its simulation.
    fn run(&self, with_timeline: bool) -> RunSummary;

    /// Returns the events, sorted by time.
    fn events(&self) -> Vec<(Time, Self::Event)>;

    /// Replaces the events.
    fn set_events(&mut self, events: Vec<(Time, Self::Event)>);

    /// Removes what happens after `at`.
    fn truncate(&mut self, at: Time) {
        let mut events = self.events();
        events.retain(|(time, _)| *time <= at);
        self.set_events(events);
    }

    /// Returns the changes that the shrinker tries after it has removed events.
    fn simplifications(&self) -> Vec<Simplify<Self>> {
        Vec::new()
    }

    /// Parses a test case file, along with its expected violation if the file records one.
    ///
    /// # Errors
    /// Fails if the text is not a valid test case of this simulation.
    fn from_yaml(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError>;

    /// Returns the text of the test case's file, with `timeline` appended as comments.
    fn to_yaml(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String;
}

/// The result of running a [`Case`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunSummary {
    /// The first violation of an invariant, if any.
    pub violation: Option<Violation>,
    /// A hash of what happened in the run.
    pub digest: u128,
    /// Number of inputs that the controllers handled.
    pub inputs: u64,
    /// Duration of the run, in virtual milliseconds.
    pub virtual_ms: u64,
    /// How often each situation that the simulation counts has occurred.
    pub counts: BTreeMap<&'static str, u64>,
    /// Status of the fleet at the end of the run, if the simulation reports it.
    pub status: Option<Status>,
    /// One line for each thing that happened. Empty unless requested.
    pub timeline: Vec<String>,
}
