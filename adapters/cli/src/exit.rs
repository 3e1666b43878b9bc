//! Exit statuses and the command's error type.

use evenkeel::{driver, file::FileError};
use std::process::ExitCode;

/// The exit status of the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The command succeeded.
    Success,
    /// The fleet halted, failed or did not reach its target in time, or a replay diverged.
    Failed,
    /// Invalid usage, or a missing or invalid file.
    Usage,
    /// The cluster or the control API is unreachable.
    Unreachable,
    /// The run was aborted by a second Ctrl-C.
    Interrupted,
    /// The exit code of another program that this command stands in for, such as a hired executor.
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

/// A fatal error: the exit status to return and the message to print.
pub struct CliError(pub Exit, pub String);

impl From<String> for CliError {
    /// Creates a usage error: the invocation was invalid, or an input is missing or invalid.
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

impl From<driver::Error> for CliError {
    fn from(error: driver::Error) -> Self {
        let exit = match error {
            driver::Error::Invalid(_) => Exit::Usage,
            driver::Error::Unreachable(_) => Exit::Unreachable,
            _ => Exit::Failed,
        };
        Self(exit, error.to_string())
    }
}
