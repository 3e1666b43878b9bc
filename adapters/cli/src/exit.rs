//! How the command ends.

use evenkeel::file::FileError;
use std::process::ExitCode;

/// How the command ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// All is well.
    Success,
    /// The fleet was halted or failed, or never at its target in the time that it had; a replay differs.
    Failed,
    /// Wrong usage, or a file that is missing or no good.
    Usage,
    /// The cluster can't be reached.
    Unreachable,
    /// Stopped at once, as a second Ctrl-C asks.
    Interrupted,
    /// As another program did, which this stands for.
    Code(u8),
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(match exit {
            Exit::Success => 0,
            Exit::Failed => 1,
            Exit::Usage => 2,
            Exit::Unreachable => 3,
            Exit::Interrupted => 130,
            Exit::Code(code) => code,
        })
    }
}

/// Why what was asked for can't be done, and how the command ends for it.
pub struct CliError(pub Exit, pub String);

impl From<String> for CliError {
    /// It was asked for wrongly, or what it takes is missing or no good.
    fn from(message: String) -> Self {
        Self(Exit::Usage, message)
    }
}

impl From<&str> for CliError {
    fn from(message: &str) -> Self {
        message.to_owned().into()
    }
}

impl From<FileError> for CliError {
    fn from(error: FileError) -> Self {
        error.to_string().into()
    }
}
