//! Scenario files: one story each, played against the real controller in virtual time, checked action by action.
//!
//! The rooms: `file` and `words` are what a file says, `settings` what its keys come to, `play` goes through its steps,
//! `stage` is what stands in for shell and cluster, `pods` what that cluster has shown, `done` what was done and how that compares.

mod file;
mod harness;
mod observed;
mod pods;
mod runner;
mod settings;
mod values;

pub use harness::TraceEntry;
pub use runner::{ScenarioResult, StepFailure};

use evenkeel::file::{Document, FileError};
use std::{
    fmt, io,
    path::{Path, PathBuf},
};

/// Plays the scenario in the file at `path`.
///
/// # Errors
/// It can't be read, or is no scenario: the error names file, line, column and field.
pub fn run_file(path: &Path) -> Result<ScenarioResult, FileError> {
    runner::run_scenario(&Document::read(path)?)
}

/// Plays the scenario in `text`, the file of that name.
///
/// # Errors
/// As [`play`].
pub fn run_text(text: &str, name: &str) -> Result<ScenarioResult, FileError> {
    runner::run_scenario(&Document::parse(text, name)?)
}

/// The scenario files that are meant: files as they are, and of folders all `.yaml` and `.yml` in and below them, in
/// order of their names.
///
/// # Errors
/// A path that is not there, or can't be read, or a folder without scenarios.
pub fn find_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let mut files = Vec::new();
    for path in paths {
        let describe_error = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound if path.is_symlink() => format!(
                "{}: this link leads nowhere; mend it, or remove it",
                path.display()
            ),
            io::ErrorKind::NotFound => format!(
                "{}: there is no such file or folder; check the path",
                path.display()
            ),
            _ => format!("{}: it can't be read: {error}", path.display()),
        };
        if path.is_dir() {
            let before = files.len();
            collect(path, &mut files, &mut Vec::new()).map_err(describe_error)?;
            if files.len() == before {
                return Err(format!(
                    "{}: there is no .yaml file in this folder",
                    path.display()
                ));
            }
        } else {
            if !path.metadata().map_err(describe_error)?.is_file() {
                return Err(format!("{}: this is no regular file", path.display()));
            }
            files.push(path.clone());
        }
    }
    Ok(files)
}

/// `within`: the folders that lead here, so that a link to one of them is not followed for ever.
fn collect(dir: &Path, files: &mut Vec<PathBuf>, ancestors: &mut Vec<PathBuf>) -> io::Result<()> {
    let canonical = dir.canonicalize()?;
    if ancestors.contains(&canonical) {
        return Ok(());
    }
    ancestors.push(canonical);
    let mut entries = dir
        .read_dir()?
        .map(|entry| entry.map(|entry| entry.path()))
        .collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    for entry in entries {
        if entry.is_dir() {
            collect(&entry, files, ancestors)?;
        } else if entry
            .extension()
            .is_some_and(|extension| extension == "yaml" || extension == "yml")
        {
            files.push(entry);
        }
    }
    ancestors.pop();
    Ok(())
}

impl fmt::Display for StepFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {} ({})", self.step, self.key)?;
        for mismatch in &self.mismatches {
            write!(f, "\n    {mismatch}")?;
        }
        Ok(())
    }
}
