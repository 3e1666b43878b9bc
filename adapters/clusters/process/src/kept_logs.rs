//! Keeps the logs of failed processes after their pods are deleted, as a kubelet keeps dead containers.

use super::state_dir::create_private_dir;
use std::{
    cmp::Reverse,
    fs, io,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

/// How long a log is kept.
const MAX_AGE: Duration = Duration::from_secs(3600);
/// The oldest logs are removed early if there are more than this many, or if they exceed `MAX_BYTES`.
const MAX_LOGS: usize = 1000;
const MAX_BYTES: u64 = 256 << 20;

/// A directory with one subdirectory for each pod, whose modification time is that of the failure.
#[derive(Debug)]
pub(super) struct KeptLogs(PathBuf);

impl KeptLogs {
    pub fn new(dir: PathBuf) -> Self {
        Self(dir)
    }

    pub fn dir(&self, pod: &str) -> PathBuf {
        self.0.join(pod)
    }

    /// Keeps those of `files` that exist. They are linked, so this needs no space for their contents.
    pub fn keep(&self, pod: &str, files: &[PathBuf]) -> io::Result<()> {
        self.remove(pod);
        let dir = self.dir(pod);
        for file in files.iter().filter(|file| file.exists()) {
            create_private_dir(&dir)?;
            fs::hard_link(file, dir.join(file.file_name().unwrap_or_default()))?;
        }
        Ok(())
    }

    pub fn remove(&self, pod: &str) {
        let _ = fs::remove_dir_all(self.dir(pod));
    }

    /// Removes the logs that exceed a limit at the time `now`.
    pub fn prune(&self, now: SystemTime) {
        let dirs = entries(&self.0);
        let dirs = dirs.filter_map(|dir| Some((dir.metadata().ok()?.modified().ok()?, dir.path())));
        let mut dirs = Vec::from_iter(dirs);
        dirs.sort_by_key(|(failed_at, _)| Reverse(*failed_at));
        let mut bytes = 0;
        for (index, (failed_at, dir)) in dirs.iter().enumerate() {
            let files = entries(dir).filter_map(|file| file.metadata().ok());
            bytes += files.map(|file| file.len()).sum::<u64>();
            let is_expired = now
                .duration_since(*failed_at)
                .is_ok_and(|age| age >= MAX_AGE);
            if is_expired || index >= MAX_LOGS || bytes > MAX_BYTES {
                let _ = fs::remove_dir_all(dir);
            }
        }
    }

    /// Removes all logs.
    pub fn clear(&self) {
        entries(&self.0).for_each(|dir| drop(fs::remove_dir_all(dir.path())));
        let _ = fs::remove_dir(&self.0);
    }
}

fn entries(dir: &Path) -> impl Iterator<Item = fs::DirEntry> {
    fs::read_dir(dir).into_iter().flatten().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::File;

    #[test]
    fn logs_are_bounded_by_age_and_size() {
        let state = tempfile::tempdir().expect("a directory");
        let (logs, now) = (KeptLogs::new(state.path().join("kept")), SystemTime::now());
        let pods = ["newest", "older", "oldest"];
        for (minutes, pod) in (0..).step_by(10).zip(pods) {
            let log = state.path().join(pod);
            let sparse = File::create(&log).and_then(|log| log.set_len(MAX_BYTES / 2));
            sparse.expect("the log is written");
            logs.keep(pod, &[log]).expect("the log is kept");
            let failed_at = now - Duration::from_secs(minutes * 60);
            let dated = File::open(logs.dir(pod)).and_then(|dir| dir.set_modified(failed_at));
            dated.expect("the time is set");
        }
        let remaining_after = |minutes: u64| {
            logs.prune(now + Duration::from_secs(minutes * 60));
            pods.map(|pod| logs.dir(pod).exists())
        };
        assert_eq!(remaining_after(0), [true, true, false]);
        assert_eq!(remaining_after(55), [true, false, false]);
        assert_eq!(remaining_after(61), [false; 3]);
    }
}
