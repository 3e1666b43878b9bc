//! Writes flight records as JSON lines while a fleet runs, and replays them.

use super::{buffer::RecordBuffer, delta::LastStatus, redact::write_redacted, write_json_line};
use evenkeel_core::{
    Config, Controller, Group, Output, Time,
    config::GroupConfig,
    fleet::{self, Command, CommandId, Event},
    flight::{Difference, Entry, FORMAT, Head, Replay},
    observed::Input,
};
use serde::{Deserialize, Serialize, de::IgnoredAny};
use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, BufRead, Read, Write},
};

/// The destination of a flight record.
pub type Sink = Box<dyn Write + Send>;

/// Per-group config updates received while the fleet is running.
type GroupConfigs = BTreeMap<Group, GroupConfig>;

/// Writes a flight record to a sink, an in-memory buffer, both, or neither.
pub(crate) struct Recorder {
    pub sink: Option<Sink>,
    pub buffer: Option<RecordBuffer>,
    /// The fleet config received since the last step. `group_configs` holds the updates received
    /// after it.
    config: Option<Config>,
    group_configs: GroupConfigs,
    last_status: LastStatus,
    /// Reusable buffer for the serialized step.
    step: Vec<u8>,
    /// The recorded writes whose outcomes are still to be recorded.
    recorded_writes: BTreeSet<CommandId>,
}

/// A line about the state machine around the controller. A replay skips it, because its effects on the
/// controller are among the steps.
#[derive(Serialize)]
#[serde(untagged)]
enum FleetLine<'a> {
    Event { at: Time, event: &'a Event },
    Command { at: Time, command: &'a Command },
}

const FLEET_LINE_PREFIX: &str = r#"{"fleet":"#;

#[derive(Serialize)]
struct StepRef<'a> {
    /// Config updates received before this step. They are serialized first, so that a reader can
    /// detect them from the line's prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<&'a Config>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "knobs")]
    group_configs: &'a GroupConfigs,
    /// If present, the step's status omits the groups that have not changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    removed_groups: Option<Vec<Group>>,
    at: Time,
    input: &'a Input,
    outputs: &'a [Output],
}

impl Recorder {
    /// Starts a record by writing `head`. Keeps up to `buffer_bytes` of it in memory.
    pub fn begin(mut sink: Option<Sink>, buffer_bytes: usize, head: Head) -> io::Result<Self> {
        if let Some(sink) = &mut sink {
            let mut line = Vec::new();
            write_json_line(&mut line, &head)?;
            write_redacted(&mut *sink, &line)?;
            sink.flush()?;
        }
        Ok(Self {
            sink,
            buffer: (buffer_bytes > 0).then(|| RecordBuffer::new(buffer_bytes, head)),
            config: None,
            group_configs: GroupConfigs::new(),
            last_status: LastStatus::default(),
            step: Vec::new(),
            recorded_writes: BTreeSet::new(),
        })
    }

    pub fn is_enabled(&self) -> bool {
        self.sink.is_some() || self.buffer.is_some()
    }

    /// Queues per-group config updates to be written with the next step.
    pub fn record_group_configs(&mut self, group_configs: &GroupConfigs) {
        if self.is_enabled() {
            self.group_configs.extend(group_configs.clone());
        }
    }

    /// Queues a fleet config update to be written with the next step.
    pub fn record_config(&mut self, config: &Config) {
        if self.is_enabled() {
            self.config = Some(config.clone());
            self.group_configs.clear();
        }
    }

    /// Writes a step. `controller` must be in its state after that step. A sink that returns an
    /// error is dropped.
    pub fn record_step(
        &mut self,
        at: Time,
        input: &Input,
        outputs: &[Output],
        controller: &Controller,
    ) -> io::Result<()> {
        self.step.clear();
        let (config, group_configs) = (self.config.take(), std::mem::take(&mut self.group_configs));
        let (outputs, removed_groups) = self.last_status.shorten(outputs);
        let step = StepRef {
            config: config.as_ref(),
            group_configs: &group_configs,
            removed_groups,
            at,
            input,
            outputs: &outputs,
        };
        write_json_line(&mut self.step, &step)?;
        self.write_line(controller)
    }

    /// Writes an event, unless the controller's steps show it.
    pub fn record_event(
        &mut self,
        at: Time,
        event: &Event,
        controller: &Controller,
    ) -> io::Result<()> {
        match event {
            Event::Input(_) => Ok(()),
            Event::Written(id, _) if !self.recorded_writes.remove(id) => Ok(()),
            _ => self.record_fleet_line(&FleetLine::Event { at, event }, controller),
        }
    }

    /// Writes a command, unless the controller's steps show it.
    pub fn record_command(
        &mut self,
        at: Time,
        command: &Command,
        controller: &Controller,
    ) -> io::Result<()> {
        match command {
            Command::Output(_) => return Ok(()),
            Command::Write(_, fleet::Write::Action(write)) if write.is_unchanged() => return Ok(()),
            Command::Write(id, _) if self.is_enabled() => drop(self.recorded_writes.insert(*id)),
            _ => {}
        }
        self.record_fleet_line(&FleetLine::Command { at, command }, controller)
    }

    fn record_fleet_line(
        &mut self,
        line: &FleetLine<'_>,
        controller: &Controller,
    ) -> io::Result<()> {
        if !self.is_enabled() {
            return Ok(());
        }
        self.step.clear();
        write_json_line(&mut self.step, &BTreeMap::from([("fleet", line)]))?;
        self.write_line(controller)
    }

    fn write_line(&mut self, controller: &Controller) -> io::Result<()> {
        if let Some(buffer) = &mut self.buffer
            && buffer.push(&self.step, controller)
        {
            // The record may later begin with the new segment.
            self.last_status = LastStatus::default();
        }
        let Some(sink) = &mut self.sink else {
            return Ok(());
        };
        let written = write_redacted(sink, &self.step);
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

/// The result of a successful replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// The fleet's name.
    pub fleet: String,
    /// Number of inputs replayed. Each produced the recorded outputs.
    pub steps: u64,
    /// Whether the record's last line is incomplete, for example after a SIGKILL.
    pub truncated: bool,
}

/// Why a flight record could not be replayed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplayError {
    /// The record cannot be read.
    #[error("cannot read the record: {0}")]
    Unreadable(#[from] io::Error),
    /// The record is empty.
    #[error("the record is empty; its first line must contain the fleet's config")]
    Empty,
    /// The first line is not a flight record header.
    #[error("line 1: not a flight record: {0}")]
    NoRecord(serde_json::Error),
    /// The record was written by a version that uses a different format.
    #[error(
        "line 1: the record has format {found}, but this version reads format {FORMAT}; replay \
         it with evenkeel {version}"
    )]
    OtherFormat {
        /// The record's format number.
        found: u32,
        /// The Evenkeel version that wrote the record.
        version: String,
    },
    /// A line cannot be parsed.
    #[error("line {line}: {error}")]
    BadLine {
        /// The line number, starting at 1.
        line: u64,
        /// The parse error.
        error: serde_json::Error,
    },
    /// The controller's outputs differ from the recorded ones.
    #[error("line {line}: {difference}")]
    Differs {
        /// The line number, starting at 1.
        line: u64,
        /// The recorded and actual outputs.
        difference: Box<Difference>,
    },
}

/// The header's version fields. They are parsed first because the other fields may differ between
/// formats.
#[derive(Deserialize)]
struct Format {
    format: u32,
    version: String,
}

/// Returns whether the file starts with a flight record header.
#[must_use]
pub fn is_record(path: &std::path::Path) -> bool {
    let mut first = String::new();
    let file = std::fs::File::open(path).map(io::BufReader::new);
    let read = file.and_then(|file| file.take(MAX_HEAD_BYTES).read_line(&mut first));
    read.is_ok() && serde_json::from_str::<Format>(&first).is_ok()
}

/// Upper bound on the size of a header, which includes the config of every group.
const MAX_HEAD_BYTES: u64 = 64 << 20;

/// The size of the longest line. A header or a list takes about 1 KiB for each executor.
const MAX_LINE_BYTES: u64 = 512 << 20;

/// Like [`io::Lines`], but fails at a line that exceeds [`MAX_LINE_BYTES`].
struct Lines<R>(R);

impl<R: BufRead> Iterator for Lines<R> {
    type Item = io::Result<String>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut line = String::new();
        match (&mut self.0).take(MAX_LINE_BYTES + 1).read_line(&mut line) {
            Ok(0) => None,
            Ok(length) if length as u64 > MAX_LINE_BYTES => {
                let reason = format!("a line exceeds the limit of {} MiB", MAX_LINE_BYTES >> 20);
                Some(Err(io::Error::new(io::ErrorKind::FileTooLarge, reason)))
            }
            Ok(_) => {
                line.truncate(line.trim_end_matches(['\r', '\n']).len());
                Some(Ok(line))
            }
            Err(error) => Some(Err(error)),
        }
    }
}

/// An iterator over the steps of a flight record.
pub struct Steps<R: BufRead> {
    lines: Lines<R>,
    /// The number of the line that was read last.
    line: u64,
    last_status: LastStatus,
    truncated: bool,
    prefix: StepPrefix,
}

/// Reads a record's header and returns it with an iterator over the steps.
///
/// # Errors
/// Fails if the input cannot be read or is not a flight record in a supported format.
pub fn open<R: BufRead>(record: R) -> Result<(Head, Steps<R>), ReplayError> {
    let mut lines = Lines(record);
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
        lines,
        line: 1,
        last_status: LastStatus::default(),
        truncated: false,
        prefix: StepPrefix::default(),
    };
    Ok((head, steps))
}

impl<R: BufRead> Steps<R> {
    /// Returns the input, so that the caller can append lines to it. The iteration then continues.
    pub fn input_mut(&mut self) -> &mut R {
        &mut self.lines.0
    }

    /// Returns whether the last line is incomplete, for example after a SIGKILL. This is known only
    /// once iteration has reached that line.
    pub fn is_truncated(&self) -> bool {
        self.truncated
    }

    /// Returns the per-group config updates that precede the step last returned. Pass them to
    /// [`Replay::configure`](evenkeel_core::flight::Replay::configure) before replaying that step.
    pub fn knobs(&self) -> &BTreeMap<Group, GroupConfig> {
        &self.prefix.group_configs
    }

    /// Returns the fleet config update that precedes the updates in [`knobs`](Self::knobs), if any.
    /// Pass it to [`Replay::reconfigure`](evenkeel_core::flight::Replay::reconfigure).
    pub fn config(&self) -> Option<&Config> {
        self.prefix.config.as_ref()
    }
}

/// The optional fields at the start of a step's line.
#[derive(Default, Deserialize)]
#[serde(default)]
struct StepPrefix {
    config: Option<Config>,
    #[serde(rename = "knobs")]
    group_configs: GroupConfigs,
    removed_groups: Option<Vec<Group>>,
}

impl<R: BufRead> Iterator for Steps<R> {
    /// The line number and the step.
    type Item = Result<(u64, Entry), ReplayError>;

    fn next(&mut self) -> Option<Self::Item> {
        let text = loop {
            let text = self.lines.next()?;
            self.line += 1;
            match text {
                // An incomplete line takes the path of a step, which marks the record as truncated.
                Ok(text)
                    if text.starts_with(FLEET_LINE_PREFIX)
                        && serde_json::from_str::<IgnoredAny>(&text).is_ok() => {}
                Ok(text) => break text,
                Err(error) => return Some(Err(error.into())),
            }
        };
        let line = self.line;
        let starts = [r#"{"config":"#, r#"{"knobs":"#, r#"{"removed_groups":"#];
        let prefix = match starts.iter().any(|start| text.starts_with(start)) {
            true => serde_json::from_str(&text),
            false => Ok(StepPrefix::default()),
        };
        let step = prefix.and_then(|prefix| {
            self.prefix = prefix;
            serde_json::from_str::<Entry>(&text)
        });
        match step {
            Ok(mut step) => {
                let removed = self.prefix.removed_groups.as_deref();
                self.last_status.restore(&mut step.outputs, removed);
                Some(Ok((line, step)))
            }
            Err(error) if error.is_eof() && self.lines.0.fill_buf().is_ok_and(<[u8]>::is_empty) => {
                self.truncated = true;
                None
            }
            Err(error) => Some(Err(ReplayError::BadLine { line, error })),
        }
    }
}

/// Replays a record and compares every output with the recorded one.
///
/// # Errors
/// Fails if the record cannot be read, or at the first output that differs.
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
        if let Err(difference) = replay.apply(&step) {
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
