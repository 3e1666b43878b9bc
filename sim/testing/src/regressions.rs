//! The file in which a test saves its failing seeds, so that they run first from then on.

use crate::replay::{Token, test_file_name};
use std::{
    env,
    fs::{self, OpenOptions},
    io::{self, ErrorKind, Write as _},
    path::PathBuf,
};

const HEADER: &str = "# Seeds that have failed, which run first. Check this file in, or delete the lines \
                      that you no longer need.\n";

/// The saved seeds of one test.
pub(crate) struct Regressions {
    path: PathBuf,
    /// Each seed with its fault period, which keeps its faults the same when the engine's speed changes.
    pub seeds: Vec<Token>,
}

impl Regressions {
    /// Reads the current test's file. Returns `None` outside a test that Cargo runs.
    ///
    /// # Panics
    /// Panics if the file cannot be read, because the test would then check less than it seems to.
    pub fn load() -> Option<Self> {
        let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
        let name = format!("evenkeel-regressions/{}.txt", test_file_name()?);
        let path = package.join(name);
        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            Err(error) => panic!("cannot read {}: {error}", path.display()),
        };
        let lines = text.trim_start_matches('\u{feff}').lines().zip(1..);
        let seeds = lines.filter_map(|(line, number)| {
            let entry = line.split('#').next().unwrap_or_default().trim();
            (!entry.is_empty()).then(|| {
                Token::parse(entry).unwrap_or_else(|| {
                    let path = path.display();
                    panic!("{path}:{number}: expected a seed and its period, such as 17:180000")
                })
            })
        });
        let seeds = seeds.collect();
        Some(Self { path, seeds })
    }

    /// Adds the seed of a failure, and returns a line for the report.
    pub fn save(&self, failed: &Token) -> String {
        let is_known = |it: &Token| (it.seed, it.period) == (failed.seed, failed.period);
        let saved = match self.seeds.iter().any(is_known) {
            true => Ok(()),
            false => self.append(failed),
        };
        let path = self.path.display();
        match saved {
            Ok(()) => format!("The seed is saved in {path}, and runs first."),
            Err(error) => format!("The seed cannot be saved in {path}: {error}"),
        }
    }

    fn append(&self, failed: &Token) -> io::Result<()> {
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let start = match fs::read(&self.path).unwrap_or_default().last() {
            None => HEADER,
            Some(b'\n') => "",
            Some(_) => "\n",
        };
        let mut options = OpenOptions::new();
        let mut file = options.create(true).append(true).open(&self.path)?;
        writeln!(file, "{start}{}:{}", failed.seed, failed.period.0)
    }
}
