//! Writes an executor's log to standard output and standard error.
//!
//! A log merges both streams. An executor that is given a marker writes standard error as frames of
//! `MARKER base64 \n` between the raw bytes of standard output.

use crate::{escape::LogFilter, streams};
use base64::{Engine, engine::general_purpose::STANDARD};
use std::io::{self, Write};

/// The longest frame. Executors keep to this size, so that the kernel writes a frame atomically.
const MAX_FRAME_BYTES: usize = 4096;

/// The destination of an executor's log.
pub struct Output {
    /// `None` if both streams go to the same file, such as a terminal, which needs no separation.
    marker: Option<String>,
    /// The end of the log so far, if it may be the start of a frame.
    pending: Vec<u8>,
    is_empty: bool,
    out_filter: LogFilter,
    err_filter: LogFilter,
}

impl Output {
    pub fn new() -> Self {
        let marker = || format!("\x1e{}:", super::unique_id());
        Self {
            out_filter: LogFilter::for_stream(&io::stdout()),
            err_filter: LogFilter::for_stream(&io::stderr()),
            ..Self::with_marker((!streams::are_same_file()).then(marker))
        }
    }

    fn with_marker(marker: Option<String>) -> Self {
        Self {
            marker,
            pending: Vec::new(),
            is_empty: true,
            out_filter: LogFilter::default(),
            err_filter: LogFilter::default(),
        }
    }

    /// Returns the marker that the executor should put before standard error.
    pub fn stderr_marker(&self) -> Option<&str> {
        self.marker.as_deref()
    }

    /// Returns whether nothing has been written yet.
    pub fn is_empty(&self) -> bool {
        self.is_empty
    }

    /// Writes the next part of the log. Fails only if standard output does.
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.split(bytes, &mut io::stdout().lock(), &mut io::stderr())
    }

    /// Writes the bytes that were held back as the possible start of a frame.
    pub fn flush(&mut self) -> io::Result<()> {
        let pending = std::mem::take(&mut self.pending);
        write_now(&mut io::stdout(), &self.out_filter.apply(&pending))
    }

    fn split(
        &mut self,
        bytes: &[u8],
        out: &mut impl Write,
        err: &mut impl Write,
    ) -> io::Result<()> {
        self.is_empty &= bytes.is_empty();
        let Some(marker) = self.marker.as_deref().map(str::as_bytes) else {
            return write_now(out, &self.out_filter.apply(bytes));
        };
        self.pending.extend(bytes);
        let mut rest = &self.pending[..];
        loop {
            // Find the first marker, or the start of one at the end of the data.
            let is_marker = |&start: &usize| marker.iter().zip(&rest[start..]).all(|(a, b)| a == b);
            let start = (0..rest.len()).find(is_marker).unwrap_or(rest.len());
            write_now(out, &self.out_filter.apply(&rest[..start]))?;
            rest = &rest[start..];
            let end = match rest.iter().position(|byte| *byte == b'\n') {
                Some(newline) => newline + 1,
                None if rest.len() > MAX_FRAME_BYTES => rest.len(),
                None => break,
            };
            match STANDARD.decode(rest[marker.len()..end].trim_ascii_end()) {
                Ok(text) => drop(write_now(err, &self.err_filter.apply(&text))),
                Err(_) => write_now(out, &self.out_filter.apply(&rest[..end]))?,
            }
            rest = &rest[end..];
        }
        self.pending = rest.to_vec();
        Ok(())
    }
}

fn write_now(to: &mut impl Write, bytes: &[u8]) -> io::Result<()> {
    to.write_all(bytes).and_then(|()| to.flush())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_separated_wherever_the_log_is_split() {
        let log = b"a\x80\x1em:bm90ZQ==\n\x1eb\n\x1em:IQ==\n\x1em:not base64\nc";
        for size in 1..=log.len() {
            let mut output = Output::with_marker(Some("\x1em:".to_owned()));
            let (mut out, mut err) = (Vec::new(), Vec::new());
            for chunk in log.chunks(size) {
                output.split(chunk, &mut out, &mut err).expect("written");
            }
            assert_eq!(out, b"a\x80\x1eb\n\x1em:not base64\nc", "{size}");
            assert_eq!(err, b"note!", "{size}");
        }
    }
}
