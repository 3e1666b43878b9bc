//! Remembers which files a pool's processes have left in their private directories, so that their
//! clients can be warned after the directories are gone.

use evenkeel_core::Name;
use evenkeel_port::util::lock;
use std::{
    collections::VecDeque,
    fs,
    path::{Path, PathBuf},
    sync::Mutex,
};

/// Maximum number of pods whose files are remembered.
const MAX_PODS: usize = 1024;
/// Maximum number of files that are listed for one pod.
const MAX_FILES: usize = 100;
/// Maximum number of directories that are read for one pod.
const MAX_DIRECTORIES: usize = 1000;

#[derive(Debug, Default)]
pub(super) struct DiscardedFiles(Mutex<VecDeque<(Name, Vec<String>)>>);

impl DiscardedFiles {
    /// Records the files below `dir` as those of the pod.
    pub fn record(&self, pod: &Name, dir: &Path) {
        let files = list_files(dir);
        let mut pods = lock(&self.0);
        pods.push_front((pod.clone(), files));
        pods.truncate(MAX_PODS);
    }

    pub fn of(&self, pod: &str) -> Vec<String> {
        let pods = lock(&self.0);
        let found = pods.iter().find(|(name, _)| **name == *pod);
        found.map(|(_, files)| files.clone()).unwrap_or_default()
    }
}

/// Returns the paths of the regular files below `root`, level by level. Python's bytecode is left out,
/// because no user has asked for it.
fn list_files(root: &Path) -> Vec<String> {
    let (mut files, mut dirs) = (Vec::new(), VecDeque::from([PathBuf::new()]));
    for _ in 0..MAX_DIRECTORIES {
        let Some(dir) = dirs.pop_front() else { break };
        for entry in fs::read_dir(root.join(&dir))
            .into_iter()
            .flatten()
            .flatten()
        {
            let path = dir.join(entry.file_name());
            match entry.file_type() {
                _ if files.len() == MAX_FILES => return files,
                Ok(kind) if kind.is_file() => files.push(path.to_string_lossy().into_owned()),
                Ok(kind) if kind.is_dir() && !path.ends_with("__pycache__") => dirs.push_back(path),
                _ => {}
            }
        }
    }
    files
}
