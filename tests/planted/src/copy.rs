//! Maintains the source copy in which the bugs are planted. Unchanged files are not rewritten,
//! which keeps rebuilds fast.

use crate::{
    bugs::{Bug, Edit},
    text,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::{Path, PathBuf},
    process::Command,
};

/// The edits for each file, each with the bug that it belongs to.
type Files<'a> = BTreeMap<&'a str, Vec<(&'a Bug, &'a Edit)>>;

/// The manifests of the crates that have bugs.
const MANIFESTS: [&str; 4] = [
    "core/Cargo.toml",
    "adapters/api/Cargo.toml",
    "adapters/clusters/kube/Cargo.toml",
    "adapters/runtime/Cargo.toml",
];
const DEPENDENCIES: &str = "\n[dependencies]\n";

/// Returns the content of each file that a bug changes, with all bugs planted.
///
/// # Errors
/// Returns an error message for each entry that no longer matches the source.
pub fn planted(root: &Path, bugs: &[Bug]) -> Result<BTreeMap<PathBuf, String>, Vec<String>> {
    let mut files = Files::new();
    for bug in bugs {
        for edit in &bug.spec.edits {
            files.entry(&edit.file).or_default().push((bug, edit));
        }
    }
    let (mut texts, mut errors) = (BTreeMap::new(), Vec::new());
    for (file, edits) in files {
        let source = match fs::read_to_string(root.join(file)) {
            Ok(source) => source,
            Err(error) => {
                let names: Vec<&str> = edits.iter().map(|(bug, _)| &*bug.name).collect();
                errors.push(format!("{file}: {error}; needed by {}", names.join(", ")));
                continue;
            }
        };
        match text::plant(&source, &edits) {
            Ok(text) => drop(texts.insert(file.into(), text)),
            Err(all) => errors.extend(all),
        }
    }
    if errors.is_empty() {
        Ok(texts)
    } else {
        Err(errors)
    }
}

/// Copies the files that Git tracks or does not ignore from `root` to `copy`, and plants the bugs
/// there.
///
/// # Errors
/// Returns an error if an entry does not match, Git fails, or a file cannot be read or written.
pub fn create(root: &Path, copy: &Path, bugs: &[Bug]) -> Result<(), String> {
    let mut planted = planted(root, bugs).map_err(|errors| errors.join("\n"))?;
    for file in MANIFESTS {
        let manifest = fs::read_to_string(root.join(file)).map_err(|error| error.to_string())?;
        if !manifest.contains(DEPENDENCIES) {
            return Err(format!("{file}: no [dependencies] line found"));
        }
        // `PLANTED` calls `switch`.
        let up = "../".repeat(file.matches('/').count());
        let added = format!("{DEPENDENCIES}evenkeel-planted.path = \"{up}tests/planted\"\n");
        planted.insert(file.into(), manifest.replacen(DEPENDENCIES, &added, 1));
    }
    let listed = Command::new("git")
        .args([
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
        ])
        .current_dir(root)
        .output()
        .map_err(|error| format!("git: {error}"))?;
    if !listed.status.success() {
        return Err(format!("git: {}", String::from_utf8_lossy(&listed.stderr)));
    }
    let listed = String::from_utf8_lossy(&listed.stdout);
    let files: BTreeSet<PathBuf> = listed
        .split_terminator('\0')
        .map(PathBuf::from)
        .filter(|file| root.join(file).is_file())
        .collect();
    let with_path = |error: io::Error| format!("{}: {error}", copy.display());
    for file in &files {
        let text = match planted.remove(file) {
            Some(text) => text.into_bytes(),
            None => fs::read(root.join(file)).map_err(with_path)?,
        };
        let to = copy.join(file);
        if fs::read(&to).is_ok_and(|existing| existing == text) {
            continue;
        }
        if let Some(dir) = to.parent() {
            fs::create_dir_all(dir).map_err(with_path)?;
        }
        fs::write(&to, text).map_err(with_path)?;
    }
    remove_stale_files(copy, Path::new(""), &files).map_err(with_path)
}

/// Removes files that are no longer in the repository. Otherwise a moved module would exist twice.
fn remove_stale_files(copy: &Path, dir: &Path, files: &BTreeSet<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(copy.join(dir))? {
        let entry = entry?;
        let path = dir.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            remove_stale_files(copy, &path, files)?;
        } else if !files.contains(&path) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}
