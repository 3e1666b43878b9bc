//! Keeps text from executors and servers from controlling the user's terminal.

use anstream::adapter::StripBytes;
use std::{borrow::Cow, io::IsTerminal};

/// Replaces each control character, except for newlines and tabs, with an escape such as `\u001b`.
/// In a quoted string of JSON or YAML, that escape stands for the same character.
pub fn controls(text: &str) -> Cow<'_, str> {
    let is_unsafe = |c: char| c.is_control() && c != '\n' && c != '\t';
    if !text.contains(is_unsafe) {
        return text.into();
    }
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match is_unsafe(c) {
            true => escaped += &format!("\\u{:04x}", u32::from(c)),
            false => escaped.push(c),
        }
    }
    escaped.into()
}

/// Removes the escape sequences from an executor's log on its way to a terminal. A file or a pipe
/// gets the exact bytes.
#[derive(Default)]
pub struct LogFilter {
    /// `None` unless the log goes to a terminal.
    sequences: Option<StripBytes>,
    /// Whether the last byte was `C1_PREFIX`, which has been held back.
    has_prefix: bool,
}

/// The first byte of the control characters U+0080 to U+009F in UTF-8.
const C1_PREFIX: u8 = 0xc2;

impl LogFilter {
    pub fn for_stream(stream: &impl IsTerminal) -> Self {
        Self {
            sequences: stream.is_terminal().then(StripBytes::new),
            has_prefix: false,
        }
    }

    /// Filters the next part of the log, which may end within a character or a sequence.
    pub fn apply<'a>(&mut self, part: &'a [u8]) -> Cow<'a, [u8]> {
        let Some(sequences) = &mut self.sequences else {
            return part.into();
        };
        let mut text = Vec::with_capacity(part.len());
        for &byte in sequences.strip_next(part).flatten() {
            match (self.has_prefix, byte) {
                (_, C1_PREFIX) | (true, 0x80..=0x9f) => {}
                // The stripper passes any byte that follows the start of a multibyte character.
                (_, 0..0x20 | 0x7f) if !byte.is_ascii_whitespace() => {}
                (true, _) => text.extend([C1_PREFIX, byte]),
                (false, _) => text.push(byte),
            }
            self.has_prefix = byte == C1_PREFIX;
        }
        text.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOSTILE: &str = "a\u{1b}]0;title\u{7}\u{1b}[2J\u{9b}b\u{7f}\t£é\n";

    #[test]
    fn escaped_json_has_the_same_value() {
        let json = serde_json::to_string(HOSTILE).expect("a string is serializable");
        let escaped = controls(&json);
        assert!(!escaped.contains(char::is_control), "{escaped:?}");
        assert_eq!(
            serde_json::from_str(&escaped).ok(),
            Some(HOSTILE.to_owned())
        );
        assert_eq!(controls("a\r\u{1b}\tb\n"), "a\\u000d\\u001b\tb\n");
    }

    #[test]
    fn log_loses_its_sequences_wherever_it_is_split() {
        let filter = |log: &[u8], size| {
            let mut filter = LogFilter::default();
            assert_eq!(filter.apply(log), log);
            filter.sequences = Some(StripBytes::new());
            Vec::from_iter(
                log.chunks(size)
                    .flat_map(|it| filter.apply(it).into_owned()),
            )
        };
        for size in 1..HOSTILE.len() {
            assert_eq!(filter(HOSTILE.as_bytes(), size), "ab\t£é\n".as_bytes());
            assert!(!filter(b"\xe2\x1b[2J", size).contains(&0x1b));
        }
    }
}
