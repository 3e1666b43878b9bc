//! The events of a run, for comparing two runs and for the report.

use evenkeel::{
    EngineReport, Time,
    core::observed::{Input, Report},
};
use serde::{Deserialize, Serialize};

/// Longer descriptions of an event are cut off where two runs are compared.
const MAX_CHARS: usize = 330;

/// An event and its time.
pub(crate) enum Entry {
    /// An input of the controller. The outputs follow from the inputs, so they are not recorded.
    Input(Time, Box<Input>),
    /// The [`line()`] of a notice, a fault, or the start or the end of a process.
    Text(Time, String),
    /// A line that serves only to compare two runs.
    #[cfg(programs)]
    Detail(Time, String),
}

/// An event as text.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Line {
    pub at: Time,
    pub text: String,
    pub is_input: bool,
}

impl From<Entry> for Line {
    fn from(entry: Entry) -> Self {
        let (at, text, is_input) = match entry {
            Entry::Input(at, input) => (at, line(at, &describe_input(&input)), true),
            Entry::Text(at, text) => (at, text, false),
            #[cfg(programs)]
            Entry::Detail(at, text) => (at, text, true),
        };
        Self { at, text, is_input }
    }
}

impl Line {
    pub fn with_exact_time(&self) -> String {
        format!("{:.MAX_CHARS$} (at {} ms)", self.text, self.at.0)
    }
}

/// Formats an event for the report.
pub(crate) fn line(at: Time, event: &str) -> String {
    format!("{:>9}  {event}", seconds(at.0))
}

pub(crate) fn describe_input(input: &Input) -> String {
    let reported = |executor, state| format!("the engine reports {executor} as {state}");
    match input {
        Input::Report(Report::Engine(report)) => match report {
            EngineReport::Registered(executor) => return reported(executor, "registered"),
            EngineReport::Busy(executor) => return reported(executor, "busy"),
            EngineReport::Idle { executor, .. } => return reported(executor, "idle"),
            EngineReport::Drained(executor) => return reported(executor, "drained"),
            _ => {}
        },
        Input::Wake => return "a timer of the controller expires".to_owned(),
        _ => {}
    }
    let json = serde_json::to_string(input).unwrap_or_default();
    format!("the controller receives {json}")
}

/// Formats milliseconds as seconds.
pub(crate) fn seconds(millis: u64) -> String {
    format!("{}.{} s", millis / 1000, millis % 1000 / 100)
}
