//! The events of a run, for comparing two runs and for the report.

use evenkeel::{
    EngineReport, Notice, Time,
    core::observed::{Input, Report},
};
use std::fmt;

/// Longer descriptions of an input are cut off.
const MAX_INPUT_CHARS: usize = 300;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Event {
    /// An input of the controller. The outputs follow from the inputs, so they are not recorded.
    Input(Box<Input>),
    Notice(Notice),
    /// A fault, or the start or the end of a process.
    Text(String),
}

/// An event and its time.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry(pub Time, pub Event);

impl Entry {
    pub fn is_input(&self) -> bool {
        matches!(self.1, Event::Input(_))
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>9}  ", seconds(self.0.0))?;
        match &self.1 {
            Event::Input(input) => describe_input(input, f),
            Event::Notice(notice) => write!(f, "notice: {notice}"),
            Event::Text(text) => f.write_str(text),
        }
    }
}

fn describe_input(input: &Input, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let mut reported = |executor, state| write!(f, "the engine reports {executor} as {state}");
    match input {
        Input::Report(Report::Engine(report)) => match report {
            EngineReport::Registered(executor) => return reported(executor, "registered"),
            EngineReport::Busy(executor) => return reported(executor, "busy"),
            EngineReport::Idle { executor, .. } => return reported(executor, "idle"),
            EngineReport::Drained(executor) => return reported(executor, "drained"),
            _ => {}
        },
        Input::Wake => return f.write_str("a timer of the controller expires"),
        _ => {}
    }
    let json = serde_json::to_string(input).unwrap_or_default();
    write!(f, "the controller receives {json:.MAX_INPUT_CHARS$}")
}

/// Formats milliseconds as seconds.
pub(crate) fn seconds(millis: u64) -> String {
    format!("{}.{} s", millis / 1000, millis % 1000 / 100)
}

/// Describes the first difference between two runs, if there is one.
pub(crate) fn first_difference(first: &[Entry], second: &[Entry]) -> Option<[String; 2]> {
    let mut indexes = 0..first.len().max(second.len());
    let index = indexes.find(|index| first.get(*index) != second.get(*index))?;
    Some([first, second].map(|run| match run.get(index) {
        Some(entry) => format!("{entry} (at {} ms)", entry.0.0),
        None => "the run has ended".to_owned(),
    }))
}
