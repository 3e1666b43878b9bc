//! The newest part of a flight record, kept in memory.

use crate::shell::flight::write_json_line;
use evenkeel_core::{Controller, flight::Head};
use std::{
    io::{self, Write},
    sync::Arc,
};

/// Keeps two legs. When the newer one is full the older one goes, and the next begins with all that is known at that moment.
pub(in crate::shell) struct RecordBuffer {
    /// How long a leg becomes, in bytes.
    segment_bytes: usize,
    segments: Flight,
}

/// A flight record in memory: what the last part of it says, from a moment on.
#[derive(Clone)]
pub struct Flight {
    /// It changes no more, so those who have it share it.
    older: Option<Arc<Segment>>,
    newer: Segment,
}

#[derive(Clone)]
struct Segment {
    head: Head,
    /// Steps, as lines.
    steps: Vec<u8>,
}

impl Segment {
    fn new(head: Head) -> Self {
        let steps = Vec::new();
        Self { head, steps }
    }
}

impl RecordBuffer {
    /// For so many bytes, beginning with the controller's start.
    pub fn new(max_bytes: usize, head: Head) -> Self {
        Self {
            segment_bytes: max_bytes / 2,
            segments: Flight {
                older: None,
                newer: Segment::new(head),
            },
        }
    }

    /// Keeps a step's line; the controller is as it was left by that step.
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
    /// Writes it as `evenkeel replay` and `evenkeel report` read it, and `page::of_flight`.
    ///
    /// # Errors
    /// It can't be written there.
    pub fn write_to(&self, mut writer: impl Write) -> io::Result<()> {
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
