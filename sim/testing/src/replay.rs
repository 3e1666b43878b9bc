//! The token that names one run, and the command that replays it.

use evenkeel::Span;
use serde::{Deserialize, Serialize};
use std::{env, fmt, thread};

/// The environment variable that holds a token.
pub(crate) const VARIABLE: &str = "EVENKEEL_REPLAY";

/// A seed, its fault period, and the indexes of the faults to keep. Written as `17:180000:2,5`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Token {
    pub seed: u64,
    pub period: Span,
    pub faults: Vec<usize>,
}

impl Token {
    /// Returns the token in the environment, if there is one.
    pub fn from_env() -> Option<Self> {
        let text = env::var(VARIABLE).ok().filter(|text| !text.is_empty())?;
        Some(Self::parse(text.trim()).unwrap_or_else(|| {
            panic!("{VARIABLE}={text} is invalid; copy the value from a failure, or unset it")
        }))
    }

    pub fn parse(text: &str) -> Option<Self> {
        let (seed, rest) = text.split_once(':')?;
        let (period, faults) = rest.split_once(':').unwrap_or((rest, ""));
        let faults = faults.split_terminator(',').map(|it| it.parse().ok());
        Some(Self {
            seed: seed.parse().ok()?,
            period: Span(period.parse().ok()?),
            faults: faults.collect::<Option<_>>()?,
        })
    }

    /// Returns the command that replays this run in the current test.
    pub fn command(&self) -> String {
        let package = env::var("CARGO_PKG_NAME").map(|name| format!(" -p {name}"));
        match (package, test_name()) {
            (Ok(package), Some(test)) => {
                let flags = ["--ignored", "--include-ignored"];
                let flag = flags
                    .iter()
                    .find(|it| env::args_os().any(|arg| arg == **it));
                let flag = flag.map(|it| format!(" {it}")).unwrap_or_default();
                format!("{VARIABLE}={self} cargo test{package} --{flag} --exact {test}")
            }
            _ => format!("{VARIABLE}={self}, with the same command"),
        }
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.seed, self.period.0)?;
        for (position, index) in self.faults.iter().enumerate() {
            write!(f, "{}{index}", if position == 0 { ':' } else { ',' })?;
        }
        Ok(())
    }
}

/// Returns the name of the current test, which the test harness gives to its thread.
fn test_name() -> Option<String> {
    let thread = thread::current();
    thread.name().filter(|it| *it != "main").map(str::to_owned)
}

/// Returns the name of the current test in a form that is valid in a path.
pub(crate) fn test_file_name() -> Option<String> {
    let is_special = |it: char| !it.is_alphanumeric() && it != '_';
    Some(test_name()?.replace(is_special, "-"))
}
