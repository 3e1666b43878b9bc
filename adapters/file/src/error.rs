//! The error type for files: one line with the position, the problem and a remedy.

use evenkeel_port::template::FieldPath;
use std::fmt;

/// A position in a file. Lines and columns start at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The line number.
    pub line: u64,
    /// The column, in characters.
    pub column: u64,
}

/// An error or warning about a file. It displays as one line:
/// `fleet.yaml:7:13: groups.small.target: …`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileError {
    /// The file's name, as the caller passed it.
    pub file: String,
    /// The position in the file, or `None` if the error concerns the whole file.
    pub at: Option<Position>,
    /// The path of the field. Empty if the error concerns no particular field.
    pub field: FieldPath,
    /// The message: the problem and how to fix it.
    pub what: String,
}

impl FileError {
    pub(super) fn new(file: &str, at: Option<Position>, field: FieldPath, message: &str) -> Self {
        Self {
            file: file.to_owned(),
            at: at.filter(|at| at.line > 0),
            field,
            what: abridge(message),
        }
    }

    /// Creates an error that concerns the file's text instead of a particular field.
    pub(super) fn without_field(file: &str, at: Option<Position>, message: &str) -> Self {
        Self::new(file, at, FieldPath::default(), message)
    }
}

/// Returns `message` on one line, and without its middle if it quotes a long value.
fn abridge(message: &str) -> String {
    const KEPT_AT_EACH_END: usize = 1000;
    let mut line = message.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut offsets = line.char_indices().map(|(offset, _)| offset);
    let middle = (offsets.nth(KEPT_AT_EACH_END)).zip(offsets.nth_back(KEPT_AT_EACH_END));
    if let Some((from, to)) = middle {
        line.replace_range(from..to, "…");
    }
    line
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.file)?;
        if let Some(at) = self.at {
            write!(f, "{}:{}:", at.line, at.column)?;
        }
        if !self.field.0.is_empty() {
            write!(f, " {}:", self.field)?;
        }
        write!(f, " {}", self.what)
    }
}

impl std::error::Error for FileError {}
