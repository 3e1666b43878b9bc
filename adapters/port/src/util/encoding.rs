//! Decodes the bytes of a user's file as text.

/// The first position at which a file is not plain text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DecodeError {
    /// The line number, starting at 1.
    pub line: u64,
    /// The column in characters, starting at 1.
    pub column: u64,
    /// The problem and how to fix it.
    pub message: &'static str,
}

const MALFORMED: &str = "invalid byte sequence: the file is binary or uses another encoding; save \
                         it as plain text in UTF-8";
const NUL: &str = "found a NUL byte: the file is binary, or is UTF-16 without a byte order mark, \
                   or UTF-32; save it as plain text in UTF-8";
const ESCAPE: &str = "found a terminal escape sequence, such as a color code; remove it";

/// Decodes UTF-8, or UTF-16 with a byte order mark. The returned text has no byte order mark and
/// uses `\n` line endings.
///
/// # Errors
/// Returns an error if the bytes are not plain text in one of these encodings.
pub fn decode(bytes: &[u8]) -> Result<String, DecodeError> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let problem = text.char_indices().find_map(|(at, c)| match c {
        char::REPLACEMENT_CHARACTER if is_malformed => Some((at, MALFORMED)),
        '\0' => Some((at, NUL)),
        '\u{1b}' if text[at + 1..].starts_with('[') => Some((at, ESCAPE)),
        _ => None,
    });
    let Some((at, message)) = problem else {
        return Ok(text);
    };
    let line = text[..at].rsplit('\n').next().unwrap_or_default();
    Err(DecodeError {
        line: text[..at].matches('\n').count() as u64 + 1,
        column: line.chars().count() as u64 + 1,
        message,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "fleet: a  # Größe\ngroups: {}\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn common_encodings_and_line_endings_are_decoded() {
        let marked = format!("\u{feff}{TEXT}");
        for (bytes, description) in [
            (TEXT.into(), "UTF-8"),
            (marked.clone().into_bytes(), "UTF-8 with a byte order mark"),
            (utf16(&marked, u16::to_le_bytes), "UTF-16"),
            (utf16(&marked, u16::to_be_bytes), "UTF-16, big-endian"),
            (TEXT.replace('\n', "\r\n").into_bytes(), "CRLF line endings"),
            (TEXT.replace('\n', "\r").into_bytes(), "CR line endings"),
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok(TEXT), "{description}");
        }
    }

    #[test]
    fn other_bytes_are_rejected_with_position_and_cause() {
        let mut truncated = utf16("\u{feff}a\nbc", u16::to_le_bytes);
        truncated.pop();
        for (bytes, expected) in [
            (&b"a: 1\r\nb: gr\xfcn\n"[..], (2, 6, MALFORMED)),
            (b"a: 1  # gr\xfcn\n", (1, 11, MALFORMED)),
            (b"\x1f\x8b\x08\0", (1, 2, MALFORMED)),
            (&truncated, (2, 2, MALFORMED)),
            (b"a: 1\nb: \0\n", (2, 4, NUL)),
            (&utf16(TEXT, u16::to_le_bytes), (1, 2, NUL)),
            (b"\xff\xfe\0\0a\0\0\0", (1, 1, NUL)),
            (b"a: \x1b[32m1\x1b[0m\n", (1, 4, ESCAPE)),
        ] {
            let error = decode(bytes).expect_err("the bytes are rejected");
            assert_eq!((error.line, error.column, error.message), expected);
        }
    }
}
