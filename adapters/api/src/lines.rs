//! Splits a byte stream into lines. Each byte is scanned once and copied at most once.

use bytes::{Bytes, BytesMut};

/// Maximum line length in bytes. No watch event comes close, because etcd limits objects to 1.5
/// MiB.
pub(crate) const MAX_LINE_BYTES: usize = 32 << 20;

/// A buffer for received bytes that have not been returned as lines yet.
#[derive(Default)]
pub struct Lines {
    buffer: BytesMut,
    /// The buffer contains no newline before this offset.
    searched: usize,
}

/// The error returned when a line or item exceeds the size limit.
#[derive(Debug, PartialEq, Eq)]
pub struct TooLong;

impl Lines {
    /// Appends a received chunk to the buffer.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), TooLong> {
        if self.buffer.len().saturating_add(chunk.len()) > MAX_LINE_BYTES {
            return Err(TooLong);
        }
        self.buffer.extend_from_slice(chunk);
        Ok(())
    }

    /// Returns the next complete, non-blank line, without its newline.
    pub fn next_line(&mut self) -> Option<Bytes> {
        loop {
            let Some(at) = self.buffer[self.searched..]
                .iter()
                .position(|byte| *byte == b'\n')
            else {
                self.searched = self.buffer.len();
                return None;
            };
            let mut line = self.buffer.split_to(self.searched + at + 1).freeze();
            self.searched = 0;
            line.truncate(line.len() - 1);
            if !line.trim_ascii().is_empty() {
                return Some(line);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks every text of up to nine letters and newlines, with every chunk size.
    #[test]
    fn result_is_independent_of_chunk_boundaries() {
        for bits in 1..1_usize << 10 {
            let letter = |at| [b"abcdefghi"[at], b'\n'][bits >> at & 1];
            let text: Vec<u8> = (0..bits.ilog2() as usize).map(letter).collect();
            // A trailing line without a newline is incomplete, so it is not expected.
            let expected = text.split_inclusive(|byte| *byte == b'\n');
            let expected = expected.filter_map(|line| line.strip_suffix(b"\n"));
            let expected: Vec<_> = expected.filter(|line| !line.is_empty()).collect();
            for size in 1..=text.len() {
                let (mut lines, mut seen) = (Lines::default(), Vec::new());
                for chunk in text.chunks(size) {
                    lines
                        .push(chunk)
                        .expect("the input should be within the size limit");
                    seen.extend(std::iter::from_fn(|| lines.next_line()));
                }
                assert_eq!(seen, expected, "{text:?} by {size}");
            }
        }
    }

    #[test]
    fn unterminated_line_hits_the_limit() {
        let mut lines = Lines::default();
        let chunk = vec![b'x'; 1 << 20];
        let pushed = (0..64).take_while(|_| lines.push(&chunk).is_ok()).count();
        assert_eq!(pushed, 32);
        assert_eq!(lines.next_line(), None);
    }
}
