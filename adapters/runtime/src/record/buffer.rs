//! An in-memory buffer for the most recent part of a flight record.

use super::{flight::write_json_line, redact::write_redacted};
use evenkeel_core::{Controller, flight::Head};
use std::{
    io::{self, Write},
    sync::Arc,
};

/// Holds up to two segments of a flight record. When the newer segment is full, the older one is
/// dropped and a new one starts with a copy of the controller's current state.
pub(crate) struct RecordBuffer {
    /// Size in bytes at which a segment is full.
    segment_bytes: usize,
    segments: Flight,
}

/// An in-memory copy of the most recent part of a flight record.
#[derive(Clone)]
pub struct Flight {
    /// The completed segment. It is immutable, so clones share it.
    older: Option<Arc<Segment>>,
    newer: Segment,
}

#[derive(Clone)]
struct Segment {
    head: Head,
    /// The steps, as JSON lines.
    steps: Vec<u8>,
}

impl Segment {
    fn new(head: Head) -> Self {
        let steps = Vec::new();
        Self { head, steps }
    }
}

impl RecordBuffer {
    /// Creates a buffer of about `max_bytes` whose record begins at the controller's start.
    pub fn new(max_bytes: usize, head: Head) -> Self {
        Self {
            segment_bytes: max_bytes / 2,
            segments: Flight {
                older: None,
                newer: Segment::new(head),
            },
        }
    }

    /// Appends a serialized step. `controller` must be in its state after that step.
    pub fn push(&mut self, step: &[u8], controller: &Controller) {
        let Flight { older, newer } = &mut self.segments;
        newer.steps.extend_from_slice(step);
        if newer.steps.len() < self.segment_bytes {
            return;
        }
        let next = Segment::new(Head {
            start: Some(Box::new(controller.clone())),
            ..newer.head.clone()
        });
        *older = Some(Arc::new(std::mem::replace(newer, next)));
    }

    pub fn flight(&self) -> Flight {
        self.segments.clone()
    }
}

impl Flight {
    /// Writes the record in the format read by `evenkeel replay`, `evenkeel report` and
    /// `timeline::of_flight`. It contains no output or arguments of executors.
    ///
    /// # Errors
    /// Returns any I/O error from `writer`.
    pub fn write_to(&self, writer: impl Write) -> io::Result<()> {
        let mut record = Vec::new();
        self.write_with_messages(&mut record)?;
        write_redacted(writer, &record)
    }

    /// Writes the record with its messages, from which the control API shows the fleet's history.
    #[doc(hidden)]
    pub fn write_with_messages(&self, mut writer: impl Write) -> io::Result<()> {
        let first = self.older.as_deref().unwrap_or(&self.newer);
        write_json_line(&mut writer, &first.head)?;
        if let Some(older) = &self.older {
            writer.write_all(&older.steps)?;
        }
        writer.write_all(&self.newer.steps)
    }
}

impl std::fmt::Debug for Flight {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Flight").finish_non_exhaustive()
    }
}
