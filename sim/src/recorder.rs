//! Records each controller's inputs and outputs and the injected faults, for HTML reports and
//! timelines.

use crate::test_case::Event;
use evenkeel::core::{Time, flight};

/// Step-by-step recording of a simulation run.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    /// The number, start time and (if it died) time of death of each process, in simulation time.
    pub processes: Vec<(u32, Time, Option<Time>)>,
    /// All controller steps, in order.
    pub steps: Vec<Step>,
    /// The injected events and their times, in order.
    pub struck: Vec<(Time, Event)>,
    /// Time at which fault injection ended and the cluster was healed.
    pub calm: Option<Time>,
}

/// One input to a controller, and the outputs that it produced.
#[derive(Clone, Debug)]
pub struct Step {
    /// Number of the process that handled the input.
    pub process: u32,
    /// Simulation time of the step.
    pub world: Time,
    /// The input and outputs, timed by the process's local clock.
    pub step: flight::Entry,
}

impl Recorder {
    pub(crate) fn record_start(&mut self, process: u32, at: Time) {
        self.processes.push((process, at, None));
    }

    pub(crate) fn record_death(&mut self, process: u32, at: Time) {
        let mut processes = self.processes.iter_mut();
        if let Some(found) = processes.find(|(serial, _, _)| *serial == process) {
            found.2 = Some(at);
        }
    }

    pub(crate) fn record_step(&mut self, step: Step) {
        self.steps.push(step);
    }

    pub(crate) fn record_event(&mut self, at: Time, event: &Event) {
        self.struck.push((at, event.clone()));
    }

    pub(crate) fn record_heal(&mut self, at: Time) {
        self.calm = Some(at);
    }
}
