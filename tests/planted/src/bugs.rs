//! Loads the planted bugs from the files in `bugs`.

use serde::Deserialize;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

/// A planted bug.
#[derive(Clone, Debug)]
pub struct Bug {
    /// The bug's name, which describes what goes wrong.
    pub name: String,
    /// The bug's 1-based index among all bugs.
    pub number: u16,
    /// The file in `bugs` that defines the bug.
    pub file: String,
    /// The bug's definition.
    pub spec: BugSpec,
}

/// The definition of a planted bug.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct BugSpec {
    /// The rule in docs/reference/rules.md that the bug violates.
    pub rule: String,
    /// A description of the controller's faulty behavior.
    pub what: String,
    /// The tests that must detect the bug: `scenarios` (those that name the rule), `explore`, or
    /// the invariant that the search is expected to find violated. `runtime` is the search of the runtime, and
    /// `kube` is that search on `KubeCluster`.
    pub found_by: Vec<String>,
    /// The kind of test case that the search generates, if ordinary ones rarely reveal the bug.
    #[serde(default)]
    pub mix: Option<Mix>,
    /// The rows of tests/faults.md that the bug is an instance of.
    #[serde(default)]
    pub faults: Vec<u8>,
    /// The source edits that plant the bug.
    pub edits: Vec<Edit>,
}

/// A special kind of test case that the search for a bug generates.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mix {
    /// All groups remove idle executors.
    ScaleIn,
    /// The fleet has its protections, and meets the faults of a company's cluster.
    Company,
    /// Operators run a Fleet.
    Fleets,
}

/// The directory with the stored test case of each bug that the search finds, relative to the
/// repository root.
pub const CASES: &str = "tests/planted/cases";

impl Bug {
    /// Returns the path of the bug's stored test case, relative to the repository root.
    #[must_use]
    pub fn case_path(&self) -> PathBuf {
        Path::new(CASES).join(format!("{}.yaml", self.name))
    }
}

/// A text replacement in a source file. In the replacement, `PLANTED` evaluates to true while the
/// bug is enabled.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Edit {
    /// The file's path, relative to the repository root.
    pub file: String,
    /// The text to replace, which must occur exactly once. Whitespace is ignored.
    pub text: String,
    /// The replacement text.
    pub becomes: String,
}

/// Loads all bugs of the repository at `root`, sorted by file and name.
///
/// # Errors
/// Returns an error if a file cannot be read or a name is defined twice.
pub fn all(root: &Path) -> Result<Vec<Bug>, String> {
    let dir = root.join("tests/planted/bugs");
    let with_path = |error: std::io::Error| format!("{}: {error}", dir.display());
    let mut files = Vec::new();
    for entry in fs::read_dir(&dir).map_err(with_path)? {
        files.push(entry.map_err(with_path)?.path());
    }
    files.sort();
    let mut all: Vec<Bug> = Vec::new();
    for path in files {
        let file = path.file_name().unwrap_or_default().to_string_lossy();
        let text = fs::read_to_string(&path).map_err(|error| format!("{file}: {error}"))?;
        let bugs: BTreeMap<String, BugSpec> =
            serde_saphyr::from_str(&text).map_err(|error| format!("{file}: {error}"))?;
        for (name, spec) in bugs {
            if let Some(other) = all.iter().find(|bug| bug.name == name) {
                return Err(format!(
                    "{file}: {name}: this name is already used in {}",
                    other.file
                ));
            }
            all.push(Bug {
                number: u16::try_from(all.len() + 1).map_err(|error| error.to_string())?,
                file: file.clone().into_owned(),
                name,
                spec,
            });
        }
    }
    Ok(all)
}
