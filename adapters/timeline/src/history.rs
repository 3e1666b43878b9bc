//! Reads a flight record into a page, and follows the record as it grows.

use super::{Builder, Lane, Mark, Page, Source};
use evenkeel_core::{ExecutorId, Group, Output, flight::Head};
use evenkeel_runtime::{ReplayError, Steps, open_record, redacted};
use serde::{Serialize, de::DeserializeOwned};
use std::io::BufRead;

/// The process number of a flight record's only process.
const FLIGHT_PROCESS: u32 = 1;

/// Whether a page shows the messages in its record.
#[derive(Clone, Copy)]
pub enum Messages {
    /// The page can be shared.
    Omit,
    /// Only the fleet's owner may see the page.
    Keep,
}

impl Messages {
    fn apply<T: Serialize + DeserializeOwned>(self, line: u64, value: T) -> Result<T, ReplayError> {
        match self {
            Self::Omit => redacted(&value).map_err(|error| ReplayError::BadLine { line, error }),
            Self::Keep => Ok(value),
        }
    }
}

/// What a history knows about one executor.
pub struct Life {
    /// The executor's group.
    pub group: Group,
    /// Its states. The lane's group index has no meaning.
    pub lane: Lane,
    /// The marks that concern it, in chronological order.
    pub marks: Vec<Mark>,
}

/// The part of a flight record that has been read so far.
pub struct History<R: BufRead> {
    /// The record's header, until the first step has been read.
    head: Option<Head>,
    steps: Steps<R>,
    messages: Messages,
    builder: Builder,
}

impl<R: BufRead> History<R> {
    /// Reads a record's header. `name` is the page's title.
    ///
    /// # Errors
    /// Fails if the input is not a flight record.
    pub fn new(name: &str, record: R, messages: Messages) -> Result<Self, ReplayError> {
        let (head, steps) = open_record(record)?;
        Ok(Self {
            builder: Builder::new(name, Source::Flight, head.fleet.clone()),
            head: Some(messages.apply(1, head)?),
            steps,
            messages,
        })
    }

    /// Returns the input, to which the caller may append further steps.
    pub fn input_mut(&mut self) -> &mut R {
        self.steps.input_mut()
    }

    /// Reads and replays the steps that the input has left.
    ///
    /// # Errors
    /// Fails if a step cannot be read.
    pub fn read_steps(&mut self) -> Result<(), ReplayError> {
        let (steps, builder, messages) = (&mut self.steps, &mut self.builder, self.messages);
        while let Some(step) = steps.next() {
            let (line, mut step) = step?;
            step.input = messages.apply(line, step.input)?;
            // A status has no messages, and a copy would not share its groups with the previous one.
            for output in &mut step.outputs {
                if !matches!(output, Output::Status(_)) {
                    *output = messages.apply(line, output.clone())?;
                }
            }
            if let Some(head) = self.head.take() {
                builder.begins(FLIGHT_PROCESS, step.at, head);
            }
            if let Some(replay) = builder.replay(FLIGHT_PROCESS) {
                if let Some(config) = steps.config() {
                    replay.reconfigure(messages.apply(line, config.clone())?);
                }
                replay.configure(&messages.apply(line, steps.knobs().clone())?);
            }
            builder.record(FLIGHT_PROCESS, step.at, &step);
        }
        Ok(())
    }

    pub(super) fn is_truncated(&self) -> bool {
        self.steps.is_truncated()
    }

    /// Returns the history of one executor, if the record has it.
    pub fn life(&self, id: ExecutorId) -> Option<Life> {
        self.builder.life(id)
    }

    /// Returns the page for the steps so far.
    pub fn page(&self) -> Page {
        self.builder.clone().finish()
    }

    pub(super) fn into_page(self) -> Page {
        self.builder.finish()
    }
}
