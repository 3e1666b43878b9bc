//! The programs that the cases run as jobs.

use evenkeel::backend::JobTemplate;

/// The program that a job runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Program {
    /// Runs for at least ten minutes, unless it is stopped.
    Wait,
    /// Runs for at least ten minutes, and ignores requests to end, such as SIGTERM.
    IgnoreStop,
    /// Runs for a while, and exits.
    Exit {
        /// The time to run.
        after_seconds: u64,
        /// The exit code.
        code: i32,
    },
    /// Receives [`TEXT`](Self::TEXT) as one argument and in the variable `TEXT`. Exits with 0 if both
    /// have arrived unchanged, and otherwise with 1.
    CheckInput,
}

impl Program {
    /// A text that is damaged by any mistake in quoting.
    pub const TEXT: &str = "a 'b'  \"c\",d=$e;*";

    /// Returns a template that runs this program with `sh`.
    pub fn shell_template(self) -> JobTemplate {
        let shell = |script: &str| JobTemplate::new(["sh", "-c", script]);
        match self {
            Self::Wait => shell("exec sleep 600"),
            Self::IgnoreStop => shell("trap '' TERM INT HUP; exec sleep 600"),
            Self::Exit {
                after_seconds,
                code,
            } => shell(&format!("sleep {after_seconds}; exit {code}")),
            Self::CheckInput => {
                let length = Self::TEXT.len();
                let script =
                    format!(r#"[ $# = 1 ] && [ "$1" = "$TEXT" ] && [ ${{#1}} = {length} ]"#);
                JobTemplate::new(["sh", "-c", &script, "sh", Self::TEXT]).env("TEXT", Self::TEXT)
            }
        }
    }
}
