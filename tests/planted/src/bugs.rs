//! The planted bugs, as the files in `bugs` have them.

use serde::Deserialize;
use std::{collections::BTreeMap, fs, path::Path};

/// A planted bug.
#[derive(Clone, Debug)]
pub struct Bug {
    /// Its name, by what goes wrong.
    pub name: String,
    /// Its place among all, from 1.
    pub number: u16,
    /// The file in `bugs` that has it.
    pub file: String,
    /// What is written of it.
    pub spec: BugSpec,
}

/// What is written of a bug.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct BugSpec {
    /// The rule of docs/rules.md that it breaks.
    pub rule: String,
    /// What the controller does wrong.
    pub what: String,
    /// What has to find it: `scenarios` that name the rule, `explore`, or an invariant that the search is expected to find
    /// broken.
    pub found_by: Vec<String>,
    /// The rows of tests/faults.md that it is one of.
    #[serde(default)]
    pub faults: Vec<u8>,
    /// The changes to the source that plant it.
    pub edits: Vec<Edit>,
}

/// A change to a file: this text becomes that text. `PLANTED` is true where the bug is there.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Edit {
    /// The file, from the top of the repository.
    pub file: String,
    /// A text that is there once; blank space and line breaks do not count.
    pub text: String,
    /// What it becomes.
    pub becomes: String,
}

/// All that are written down in the repository at `root`, in order of their files and names.
///
/// # Errors
/// A file can't be read, or a name is there twice.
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
                    "{file}: {name}: {} has one of that name",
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
