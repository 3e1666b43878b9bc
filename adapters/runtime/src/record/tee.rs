//! Writes one flight record to two sinks.

use super::flight::Sink;
use std::io::{self, Write};

/// Returns a sink that writes to each of the given sinks, or `None` if there is none.
pub(crate) fn tee(first: Option<Sink>, second: Option<Sink>) -> Option<Sink> {
    match (first, second) {
        (Some(first), Some(second)) => Some(Box::new(Tee([first, second]))),
        (first, second) => first.or(second),
    }
}

struct Tee([Sink; 2]);

impl Write for Tee {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for sink in &mut self.0 {
            sink.write_all(bytes)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.iter_mut().try_for_each(Write::flush)
    }
}
