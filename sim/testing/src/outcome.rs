//! The values that a driver or a worker may return.

use std::fmt::Display;

/// The return value of a driver or a worker, like that of `main`: `()`, an exit code, or a `Result`
/// of either. An error has the exit code 1.
///
/// A driver must succeed. A worker may fail, which Evenkeel then reports as the cause of its loss.
pub trait Outcome: sealed::Sealed {}

impl<T: sealed::Sealed> Outcome for T {}

/// How a process has ended.
#[derive(Debug)]
pub struct Exit {
    pub code: i32,
    pub error: Option<String>,
}

mod sealed {
    pub trait Sealed {
        fn into_exit(self) -> super::Exit;
    }
}

impl sealed::Sealed for () {
    fn into_exit(self) -> Exit {
        0.into_exit()
    }
}

impl sealed::Sealed for i32 {
    fn into_exit(self) -> Exit {
        Exit {
            code: self,
            error: None,
        }
    }
}

impl<T: Outcome, E: Display> sealed::Sealed for Result<T, E> {
    fn into_exit(self) -> Exit {
        match self {
            Ok(value) => value.into_exit(),
            Err(error) => Exit {
                code: 1,
                error: Some(format!("{error:#}")),
            },
        }
    }
}

pub(crate) fn exit_of(outcome: impl Outcome) -> Exit {
    outcome.into_exit()
}

impl std::fmt::Display for Exit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "exits with code {}", self.code)?;
        self.error.iter().try_for_each(|it| write!(f, ": {it}"))
    }
}
