//! The request for one run, and its result. Both may cross a process boundary.

use crate::{
    Fault,
    failure::{BACKTRACE_HEADING, Problem},
    replay::Token,
    state::{Log, lock},
    trace::Line,
};
use evenkeel::Span;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Serialize, Deserialize)]
pub(crate) struct Job {
    pub token: Token,
    pub detail: Detail,
    /// Whether the seed has run before, so that its output would only confuse.
    pub is_repetition: bool,
}

/// The output of a run in addition to its result.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Detail {
    /// It returns its events only if it fails.
    Result,
    /// It returns its events.
    Events,
    /// It also prints its events and panics.
    Verbose,
    /// It returns its events and flight records. This changes the heap, on which some hashers depend.
    Flights,
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Record {
    pub duration: Span,
    pub events: Vec<Line>,
    /// The faults that had an effect. A custom fault has no kind.
    pub faults: Vec<(Option<Fault>, String)>,
    pub worker_errors: Vec<String>,
    pub problem: Option<Problem>,
    pub reached: BTreeSet<String>,
    /// The flight record of each controller.
    pub flights: Vec<String>,
}

impl Record {
    pub fn new(log: Log, detail: Detail) -> Self {
        let has_events = detail != Detail::Result || log.problem.is_some();
        let events = log.entries.into_iter().take_while(|_| has_events);
        let flights = log.flights.iter().flatten();
        let flights = flights.map(|it| String::from_utf8_lossy(&lock(it)).into_owned());
        Self {
            duration: log.duration,
            events: events.map(Line::from).collect(),
            faults: log.faults,
            worker_errors: Vec::from_iter(log.worker_errors.into_iter().map(|(_, event)| event)),
            problem: log.problem,
            reached: log.observed.reached,
            flights: flights.collect(),
        }
    }

    /// Returns the record of a run whose process has ended without an answer.
    #[cfg(seeded)]
    pub fn of_dead_process(status: std::process::ExitStatus) -> Self {
        let message = format!(
            "the run's process has ended ({status})\nThe driver or a worker has overflowed its \
             stack, aborted, or called `std::process::exit`. The replay shows when."
        );
        let (at, key) = (None, status.to_string());
        Self {
            problem: Some(Problem { at, key, message }),
            ..Self::default()
        }
    }

    pub fn fails_like(&self, other: &Self) -> bool {
        let problems = self.problem.as_ref().zip(other.problem.as_ref());
        problems.is_some_and(|(first, second)| first.key == second.key)
    }

    /// Describes the first difference between two runs, if there is one.
    pub fn difference(&self, other: &Self) -> Option<[String; 2]> {
        let mut indexes = 0..self.events.len().max(other.events.len());
        let index = indexes.find(|index| self.events.get(*index) != other.events.get(*index));
        let [first, second] = [self, other].map(|run| match (index, &run.problem) {
            (Some(index), _) => (run.events.get(index))
                .map_or_else(|| "the run has ended".to_owned(), Line::with_exact_time),
            (None, Some(problem)) => problem.message.split(BACKTRACE_HEADING).take(1).collect(),
            (None, None) => "the run passes".to_owned(),
        });
        (index.is_some() || first != second).then_some([first, second])
    }
}
