//! A process's own directory: its path, which is the same for all processes, and its files' times.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    path::{Component, Path, PathBuf},
    process,
    sync::atomic::{AtomicU64, Ordering},
    time::SystemTime,
};

/// The path under which each process finds its own directory, which it inherits as this descriptor.
/// The real path differs between runs, and a mount would need privileges.
pub const ROOT: &str = "/proc/self/fd/3";

/// A real directory. Dropping it deletes it.
pub struct Directory {
    path: PathBuf,
    /// The virtual time of each change that the file's modification time does not show yet.
    changes: BTreeMap<PathBuf, SystemTime>,
}

impl Directory {
    pub fn create(parent: &Path, now: SystemTime) -> io::Result<Self> {
        static CREATED: AtomicU64 = AtomicU64::new(0);
        fs::create_dir_all(parent)?;
        let parent = parent.canonicalize()?;
        loop {
            let number = CREATED.fetch_add(1, Ordering::Relaxed);
            let path = parent.join(format!("{}-{number}", process::id()));
            match fs::create_dir(&path) {
                // A run that was killed may have had the same process id.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => continue,
                created => created?,
            }
            let changes = [(path.clone(), now)].into();
            return Ok(Self { path, changes });
        }
    }

    pub fn add_file(&mut self, relative: &Path, text: &str, now: SystemTime) -> io::Result<()> {
        let path = self.path.join(relative);
        fs::create_dir_all(path.parent().unwrap_or(&self.path))?;
        path.ancestors().for_each(|path| self.touch(path, now));
        fs::write(path, text)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path under which the process knows a real one.
    pub fn to_virtual(&self, real: &Path) -> PathBuf {
        rebase(real, &self.path, Path::new(ROOT))
    }

    /// Returns the real path for an absolute one that the process has named, without `..`.
    pub fn to_real(&self, path: &Path) -> PathBuf {
        let mut real = PathBuf::new();
        for component in rebase(path, Path::new(ROOT), &self.path).components() {
            match component {
                Component::ParentDir => drop(real.pop()),
                component => real.push(component),
            }
        }
        real
    }

    pub fn contains(&self, real: &Path) -> bool {
        real.starts_with(&self.path)
    }

    /// Records a change of a file, unless that is outside the directory.
    pub fn touch(&mut self, real: &Path, now: SystemTime) {
        if self.contains(real) {
            self.changes.insert(real.to_owned(), now);
        }
    }

    /// Gives each changed file its virtual time, before the process reads or moves it.
    pub fn set_times(&mut self) {
        for (path, time) in std::mem::take(&mut self.changes) {
            // The file may be deleted, or its creation may have failed.
            drop(File::open(path).and_then(|file| file.set_modified(time)));
        }
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.path));
    }
}

fn rebase(path: &Path, from: &Path, to: &Path) -> PathBuf {
    match path.strip_prefix(from) {
        Ok(rest) => to.components().chain(rest.components()).collect(),
        Err(_) => path.to_owned(),
    }
}
