//! Flight records as JSON lines: written while a fleet runs, and played again.

use crate::shell::buffer::RecordBuffer;
use evenkeel_core::{
    Config, Controller, Group, Input, Output, Time,
    config::GroupConfig,
    flight::{Difference, FORMAT, Head, Replay, Step},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    io::{self, BufRead, Read, Write},
};

/// Where a flight record goes.
pub type Sink = Box<dyn Write + Send>;

/// The knobs that groups got while the fleet ran.
type GroupConfigs = BTreeMap<Group, GroupConfig>;

/// Writes a flight record: to a sink, into memory, to both, or not at all.
pub(in crate::shell) struct Recorder {
    pub sink: Option<Sink>,
    pub buffer: Option<RecordBuffer>,
    /// What the fleet got since the last step, and what groups got after that.
    config: Option<Config>,
    group_configs: GroupConfigs,
    /// The step that is written, as a line.
    step: Vec<u8>,
}

#[derive(Serialize)]
struct StepRef<'a> {
    /// What the fleet and its groups got before it. These stand first, so that a line tells at once whether it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<&'a Config>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "knobs")]
    group_configs: &'a GroupConfigs,
    at: Time,
    input: &'a Input,
    outputs: &'a [Output],
}

impl Recorder {
    /// In memory there are at most so many bytes.
    pub fn begin(mut sink: Option<Sink>, buffer_bytes: usize, head: Head) -> io::Result<Self> {
        if let Some(sink) = &mut sink {
            write_json_line(&mut *sink, &head)?;
            sink.flush()?;
        }
        Ok(Self {
            sink,
            buffer: (buffer_bytes > 0).then(|| RecordBuffer::new(buffer_bytes, head)),
            config: None,
            group_configs: GroupConfigs::new(),
            step: Vec::new(),
        })
    }

    pub fn is_enabled(&self) -> bool {
        self.sink.is_some() || self.buffer.is_some()
    }

    /// Groups got these knobs: written with the next step.
    pub fn record_group_configs(&mut self, group_configs: &GroupConfigs) {
        if self.is_enabled() {
            self.group_configs.extend(group_configs.clone());
        }
    }

    /// The fleet got these knobs: written with the next step.
    pub fn record_config(&mut self, config: &Config) {
        if self.is_enabled() {
            self.config = Some(config.clone());
            self.group_configs.clear();
        }
    }

    /// Writes a step; the controller is as it was left by that. A sink that fails gets no more.
    pub fn record_step(
        &mut self,
        at: Time,
        input: &Input,
        outputs: &[Output],
        controller: &Controller,
    ) -> io::Result<()> {
        self.step.clear();
        let (config, group_configs) = (self.config.take(), std::mem::take(&mut self.group_configs));
        let step = StepRef {
            config: config.as_ref(),
            group_configs: &group_configs,
            at,
            input,
            outputs,
        };
        write_json_line(&mut self.step, &step)?;
        if let Some(buffer) = &mut self.buffer {
            buffer.push(&self.step, controller);
        }
        let Some(sink) = &mut self.sink else {
            return Ok(());
        };
        let written = sink.write_all(&self.step);
        written.inspect_err(|_| self.sink = None)
    }

    pub fn flush(&mut self) -> io::Result<()> {
        let Some(sink) = &mut self.sink else {
            return Ok(());
        };
        let flushed = sink.flush();
        flushed.inspect_err(|_| self.sink = None)
    }
}

pub(in crate::shell) fn write_json_line(
    mut writer: impl Write,
    value: &impl Serialize,
) -> io::Result<()> {
    let mut line = serde_json::to_vec(value)?;
    line.push(b'\n');
    writer.write_all(&line)
}

/// What a replay showed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// The fleet.
    pub fleet: String,
    /// How many inputs were played, with the same outputs each.
    pub steps: u64,
    /// The record breaks off in its last line, as after a SIGKILL.
    pub truncated: bool,
}

/// Why a flight record could not be played to its end.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// It can't be read.
    #[error("it can't be read: {0}")]
    Unreadable(#[from] io::Error),
    /// There is nothing in it.
    #[error("it is empty; a flight record begins with a line that has the fleet's config")]
    Empty,
    /// Its first line is no head of a record.
    #[error("line 1: this is no flight record: {0}")]
    NoRecord(serde_json::Error),
    /// It was written by a version with another format.
    #[error(
        "line 1: it has format {found}, and this version reads format {FORMAT}; replay it with evenkeel {version}"
    )]
    OtherFormat {
        /// Its format.
        found: u32,
        /// The version that wrote it.
        version: String,
    },
    /// One of its lines makes no sense.
    #[error("line {line}: {error}")]
    BadLine {
        /// Which, from 1.
        line: u64,
        /// What is wrong.
        error: serde_json::Error,
    },
    /// Something else comes out now than was written down.
    #[error("line {line}: {difference}")]
    Differs {
        /// Which line, from 1.
        line: u64,
        /// The difference.
        difference: Box<Difference>,
    },
}

/// What is read first: a head of another format may have other fields.
#[derive(Deserialize)]
struct Format {
    format: u32,
    version: String,
}

/// Whether that file begins as a flight record does.
#[must_use]
pub fn is_record(path: &std::path::Path) -> bool {
    let mut first = String::new();
    let file = std::fs::File::open(path).map(io::BufReader::new);
    let read = file.and_then(|file| file.take(MAX_HEAD_BYTES).read_line(&mut first));
    read.is_ok() && serde_json::from_str::<Format>(&first).is_ok()
}

/// A head has the knobs of each group; more than this it never is.
const MAX_HEAD_BYTES: u64 = 64 << 20;

/// The steps of a record, one after another.
pub struct Steps<R: BufRead> {
    lines: std::iter::Peekable<std::iter::Zip<std::ops::RangeFrom<u64>, io::Lines<R>>>,
    truncated: bool,
    config_changes: ConfigChanges,
}

/// Reads the head of a record; its steps follow.
///
/// # Errors
/// It can't be read, or is no record of a format that this version reads.
pub fn open<R: BufRead>(record: R) -> Result<(Head, Steps<R>), ReplayError> {
    let mut lines = record.lines();
    let head = lines.next().ok_or(ReplayError::Empty)??;
    let format: Format = serde_json::from_str(&head).map_err(ReplayError::NoRecord)?;
    if format.format != FORMAT {
        return Err(ReplayError::OtherFormat {
            found: format.format,
            version: format.version,
        });
    }
    let head: Head = serde_json::from_str(&head).map_err(ReplayError::NoRecord)?;
    let steps = Steps {
        lines: (2..).zip(lines).peekable(),
        truncated: false,
        config_changes: ConfigChanges::default(),
    };
    Ok((head, steps))
}

impl<R: BufRead> Steps<R> {
    /// The record breaks off in its last line, as after a SIGKILL; known once that line was asked for.
    pub fn is_truncated(&self) -> bool {
        self.truncated
    }

    /// The knobs that groups got just before the step that was given last: for
    /// [`Replay::configure`](evenkeel_core::flight::Replay::configure), before it is played.
    pub fn knobs(&self) -> &BTreeMap<Group, GroupConfig> {
        &self.config_changes.group_configs
    }

    /// The knobs that the fleet got before those of [`knobs`](Self::knobs): for
    /// [`Replay::reconfigure`](evenkeel_core::flight::Replay::reconfigure).
    pub fn config(&self) -> Option<&Config> {
        self.config_changes.config.as_ref()
    }
}

/// What a step's line may have beside the step.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ConfigChanges {
    config: Option<Config>,
    #[serde(rename = "knobs")]
    group_configs: GroupConfigs,
}

impl<R: BufRead> Iterator for Steps<R> {
    /// A step, and which line it is.
    type Item = Result<(u64, Step), ReplayError>;

    fn next(&mut self) -> Option<Self::Item> {
        let (line, text) = self.lines.next()?;
        let text = match text {
            Ok(text) => text,
            Err(error) => return Some(Err(error.into())),
        };
        let config_prefixes = [r#"{"config":"#, r#"{"knobs":"#];
        let config_changes = match config_prefixes
            .iter()
            .any(|prefix| text.starts_with(prefix))
        {
            true => serde_json::from_str(&text),
            false => Ok(ConfigChanges::default()),
        };
        let step = config_changes.and_then(|config_changes| {
            self.config_changes = config_changes;
            serde_json::from_str(&text)
        });
        match step {
            Ok(step) => Some(Ok((line, step))),
            Err(error) if error.is_eof() && self.lines.peek().is_none() => {
                self.truncated = true;
                None
            }
            Err(error) => Some(Err(ReplayError::BadLine { line, error })),
        }
    }
}

/// Plays a record again, and compares every output.
///
/// # Errors
/// It can't be read, or something else comes out: the first difference.
pub fn replay(record: impl BufRead) -> Result<Replayed, ReplayError> {
    let (head, mut steps) = open(record)?;
    let fleet = head.fleet.to_string();
    let mut replay = Replay::new(head);
    while let Some(step) = steps.next() {
        let (line, step) = step?;
        if let Some(config) = steps.config() {
            replay.reconfigure(config.clone());
        }
        replay.configure(steps.knobs());
        if let Err(difference) = replay.step(&step) {
            let difference = Box::new(difference);
            return Err(ReplayError::Differs { line, difference });
        }
    }
    Ok(Replayed {
        fleet,
        steps: replay.steps(),
        truncated: steps.is_truncated(),
    })
}
