//! Runs scenario files against the real controller in virtual time and checks every action.
//!
//! `file` and `values` define the file format, `settings` builds the controller's config, and
//! `runner` executes the steps. `harness` stands in for the runtime and the API server, `pods` holds
//! the cluster state, and `observed` compares the controller's output with the expectations.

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

/// Runs the scenario in the file at `path`.
///
/// # Errors
/// Fails if the file cannot be read or is not a valid scenario. The error gives the file, line,
/// column and field.
pub fn run_file(path: &Path) -> Result<ScenarioResult, FileError> {
    runner::run_scenario(&Document::read(path)?)
}

/// Runs the scenario in `text`, using `name` as the file name in errors.
///
/// # Errors
/// See [`run_file`].
pub fn run_text(text: &str, name: &str) -> Result<ScenarioResult, FileError> {
    runner::run_scenario(&Document::parse(text, name)?)
}

/// Expands `paths` to a list of scenario files. A file is used as given. A directory is searched
/// recursively for `.yaml` and `.yml` files, in name order.
///
/// # Errors
/// Fails if a path does not exist or cannot be read, or if a directory contains no scenarios.
pub fn find_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let mut files = Vec::new();
    for path in paths {
        let describe_error = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound if path.is_symlink() => {
                format!("{}: broken symbolic link; fix or remove it", path.display())
            }
            io::ErrorKind::NotFound => format!(
                "{}: no such file or directory; check the path",
                path.display()
            ),
            _ => format!("{}: cannot be read: {error}", path.display()),
        };
        if path.is_dir() {
            let before = files.len();
            collect(path, &mut files, &mut Vec::new()).map_err(describe_error)?;
            if files.len() == before {
                return Err(format!(
                    "{}: directory contains no .yaml files",
                    path.display()
                ));
            }
        } else {
            if !path.metadata().map_err(describe_error)?.is_file() {
                return Err(format!("{}: not a regular file", path.display()));
            }
            files.push(path.clone());
        }
    }
    Ok(files)
}

/// Appends the YAML files under `dir` to `files`. `ancestors` holds the directories being visited,
/// to detect symbolic link cycles.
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
