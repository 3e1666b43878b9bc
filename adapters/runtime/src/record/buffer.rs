//! An in-memory buffer for the most recent part of a flight record.

use super::{redact::write_redacted, write_json_line};
use evenkeel_core::{Controller, flight::Head};
use std::{
    io::{self, Write},
    ops::Range,
    sync::Arc,
};

/// Holds up to two segments of a flight record. When the newer segment is full, the older one is
/// dropped and a new one starts with a copy of the controller's current state.
pub(crate) struct RecordBuffer {
    /// Size in bytes at which a segment is full.
    segment_bytes: u64,
    segments: Flight,
}

/// The size from which the latest steps are moved into a chunk that copies share.
const CHUNK_BYTES: usize = 32 << 10;

/// An in-memory copy of the most recent part of a flight record.
#[derive(Clone)]
pub struct Flight {
    /// The completed segment. It is immutable, so clones share it.
    older: Option<Arc<Segment>>,
    newer: Segment,
}

#[derive(Clone)]
struct Segment {
    head: Arc<Head>,
    /// The position of the segment's steps among all bytes of steps that the fleet has recorded.
    range: Range<u64>,
    /// The steps, as JSON lines. Those in `tail` follow those in `chunks`.
    chunks: Vec<Arc<[u8]>>,
    tail: Vec<u8>,
}

impl Segment {
    fn new(head: Head, position: u64) -> Self {
        Self {
            head: Arc::new(head),
            range: position..position,
            chunks: Vec::new(),
            tail: Vec::new(),
        }
    }

    fn parts(&self) -> impl Iterator<Item = &[u8]> {
        let chunks = self.chunks.iter().map(|chunk| &**chunk);
        chunks.chain([&*self.tail])
    }
}

impl RecordBuffer {
    /// Creates a buffer of about `max_bytes` whose record begins at the controller's start.
    pub fn new(max_bytes: usize, head: Head) -> Self {
        Self {
            segment_bytes: max_bytes as u64 / 2,
            segments: Flight {
                older: None,
                newer: Segment::new(head, 0),
            },
        }
    }

    /// Appends a serialized step. `controller` must be in its state after that step. Returns whether
    /// a new segment has begun.
    pub fn push(&mut self, step: &[u8], controller: &Controller) -> bool {
        let Flight { older, newer } = &mut self.segments;
        newer.tail.extend_from_slice(step);
        newer.range.end += step.len() as u64;
        if newer.tail.len() >= CHUNK_BYTES {
            newer.chunks.push(std::mem::take(&mut newer.tail).into());
        }
        if newer.range.end - newer.range.start < self.segment_bytes {
            return false;
        }
        let head = Head {
            start: Some(Box::new(controller.clone())),
            ..Head::clone(&newer.head)
        };
        let next = Segment::new(head, newer.range.end);
        *older = Some(Arc::new(std::mem::replace(newer, next)));
        true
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
        write_json_line(&mut writer, &self.first().head)?;
        self.write_steps_from(0, writer)
    }

    /// Returns the position of the record's steps among all that the fleet has recorded.
    #[doc(hidden)]
    #[must_use]
    pub fn range(&self) -> Range<u64> {
        self.first().range.start..self.newer.range.end
    }

    /// Writes the steps that follow `position`, with their messages.
    #[doc(hidden)]
    pub fn write_steps_from(&self, position: u64, mut writer: impl Write) -> io::Result<()> {
        let mut skipped = position.saturating_sub(self.range().start);
        let segments = self.older.as_deref().into_iter().chain([&self.newer]);
        for part in segments.flat_map(Segment::parts) {
            let start = usize::try_from(skipped).unwrap_or(usize::MAX);
            writer.write_all(part.get(start..).unwrap_or_default())?;
            skipped = skipped.saturating_sub(part.len() as u64);
        }
        Ok(())
    }

    fn first(&self) -> &Segment {
        self.older.as_deref().unwrap_or(&self.newer)
    }
}

impl std::fmt::Debug for Flight {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Flight").finish_non_exhaustive()
    }
}
