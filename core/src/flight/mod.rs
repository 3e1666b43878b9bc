//! Flight records: a controller's inputs and outputs, recorded for replay.
//!
//! The first line is a [`Head`], and each further line is an [`Entry`]. The writer chooses the
//! encoding (the `evenkeel` crate writes JSON). The core never sees pod templates, but messages
//! may quote them or an executor's output, so the `evenkeel` crate omits the messages.

pub(crate) mod encoding;
#[doc(hidden)]
pub mod redact;
pub(crate) mod rules;

use crate::{
    config::{Config, GroupConfig},
    controller::Controller,
    observed::Input,
    output::Output,
    plan::Status,
    types::{Group, Name, Time},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// The format that this version writes and reads.
pub const FORMAT: u32 = 2;

/// The header of a flight record.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Head {
    /// The [`FORMAT`] that the record was written in.
    pub format: u32,
    /// The version of this crate that wrote the record.
    pub version: String,
    /// The fleet's name.
    pub fleet: Name,
    /// The fleet's config, including the seed.
    pub config: Config,
    /// The controller's state when recording began, or `None` if the controller had just started.
    pub start: Option<Box<Controller>>,
    /// The Unix time in milliseconds at which the controller's clock was 0, if it is known. Only
    /// reports use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<u64>,
}

impl Head {
    /// Creates the header for a record that begins when the controller starts.
    #[must_use]
    pub fn new(config: Config, fleet: Name) -> Self {
        let version = env!("CARGO_PKG_VERSION").to_owned();
        Self {
            format: FORMAT,
            version,
            fleet,
            config,
            start: None,
            origin: None,
        }
    }
}

/// One input and all outputs that it produced.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// The time of the input.
    pub at: Time,
    /// The input that the controller handled.
    pub input: Input,
    /// The outputs that the controller produced.
    pub outputs: Vec<Output>,
}

impl Entry {
    /// Creates an entry.
    #[must_use]
    pub fn new(at: Time, input: Input, outputs: Vec<Output>) -> Self {
        Self { at, input, outputs }
    }
}

/// Replays a flight record.
#[derive(Clone, Debug)]
pub struct Replay {
    controller: Controller,
    steps: u64,
    /// The latest replayed and recorded statuses that have matched.
    matched: [Arc<Status>; 2],
}

/// The first difference between a replay and its record.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("step {step} at {at} ms: output {output} differs")]
pub struct Difference {
    /// The step number, starting at 1.
    pub step: u64,
    /// The time of the step, in milliseconds.
    pub at: u64,
    /// The position of the output within the step, starting at 1.
    pub output: usize,
    /// The step's input.
    pub input: Box<Input>,
    /// The recorded output, or `None` if the record has fewer outputs.
    pub recorded: Option<Box<Output>>,
    /// The replayed output, or `None` if the replay produced fewer outputs.
    pub replayed: Option<Box<Output>>,
}

impl Replay {
    /// Creates a replay in the record's initial state.
    #[must_use]
    pub fn new(head: Head) -> Self {
        let controller = match head.start {
            Some(controller) => *controller,
            None => Controller::new(head.config, head.fleet),
        };
        Self {
            controller,
            steps: 0,
            matched: Default::default(),
        }
    }

    /// Replays one step and compares its outputs with the recorded ones.
    ///
    /// # Errors
    /// Returns the first [`Difference`] if the outputs do not match the record.
    pub fn apply(&mut self, step: &Entry) -> Result<(), Difference> {
        self.steps += 1;
        self.controller.observe(step.at, step.input.clone());
        let replayed: Vec<Output> = std::iter::from_fn(|| self.controller.poll()).collect();
        let output_count = replayed.len().max(step.outputs.len());
        let first_difference =
            (0..output_count).find(|n| match (replayed.get(*n), step.outputs.get(*n)) {
                (Some(Output::Status(replayed)), Some(Output::Status(recorded))) => {
                    let equal = self.matched.each_ref().map(Arc::as_ref);
                    let matches = replayed.eq_ignoring_reasons(recorded, equal);
                    if matches {
                        self.matched = [replayed.clone(), recorded.clone()];
                    }
                    !matches
                }
                (replayed, recorded) => replayed != recorded,
            });
        let Some(output) = first_difference else {
            return Ok(());
        };
        Err(Difference {
            step: self.steps,
            at: step.at.0,
            output: output + 1,
            input: Box::new(step.input.clone()),
            recorded: step.outputs.get(output).cloned().map(Box::new),
            replayed: replayed.get(output).cloned().map(Box::new),
        })
    }

    /// Applies a change of group configs that was recorded before the next step.
    pub fn configure(&mut self, groups: &BTreeMap<Group, GroupConfig>) {
        self.controller.configure(groups);
    }

    /// Applies a change of the fleet's config that was recorded before the next step.
    pub fn reconfigure(&mut self, config: Config) {
        self.controller.reconfigure(config);
    }

    /// Returns the number of steps replayed so far.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Returns the controller in its current state.
    #[must_use]
    pub fn controller(&self) -> &Controller {
        &self.controller
    }
}
