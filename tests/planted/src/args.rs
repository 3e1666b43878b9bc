//! Command-line arguments of `planted`, shared by the outer command and the test binary in the
//! copy.

use crate::bugs::Bug;

/// Plants bugs in a copy of the source, all in one build, and checks that the tests detect each of
/// them.
#[derive(Debug, clap::Parser)]
#[command(
    after_help = "EXIT CODES\n  0  every bug was found by all of its expected tests\n  1  a bug was not \
         found\n  2  usage error, or an entry that no longer matches the source"
)]
pub struct Args {
    /// List the bugs and exit.
    #[arg(long)]
    pub list: bool,
    /// Check only these bugs (comma-separated).
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    pub only: Vec<String>,
    /// Search for a test case where none in tests/planted/cases detects a bug, and store it there.
    /// By default, the stored test cases must detect their bugs.
    #[arg(long)]
    pub search: bool,
    /// Maximum number of test cases to search per bug. Nine in ten are small and run first; the
    /// rest are medium.
    #[arg(long, default_value = "3000", value_name = "CASES")]
    pub most: u64,
    /// Number of threads (default: the number of CPUs).
    #[arg(long)]
    pub jobs: Option<usize>,
}

impl Args {
    /// Returns the bugs selected by `--only`, or all of them.
    ///
    /// # Errors
    /// Returns an error if a name is unknown.
    pub fn choose<'a>(&self, all: &'a [Bug]) -> Result<Vec<&'a Bug>, String> {
        if self.only.is_empty() {
            return Ok(all.iter().collect());
        }
        let find = |name: &String| {
            all.iter().find(|bug| bug.name == *name).ok_or_else(|| {
                format!("--only: unknown planted bug {name:?}; use --list to show all")
            })
        };
        self.only.iter().map(find).collect()
    }
}
