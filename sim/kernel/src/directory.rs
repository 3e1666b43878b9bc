//! A process's own directory: its real path, and its virtual one, which is the same for all processes.

use std::{
    fs, io,
    path::{Component, Path, PathBuf},
    process,
    sync::atomic::{AtomicU64, Ordering},
};

/// The path under which each process finds its own directory, which it inherits as this descriptor.
/// The real path differs between runs, and a mount would need privileges.
pub const ROOT: &str = "/proc/self/fd/3";

/// A real directory. Dropping it deletes it.
pub struct Directory {
    path: PathBuf,
}

impl Directory {
    pub fn create(parent: &Path) -> io::Result<Self> {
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
            return Ok(Self { path });
        }
    }

    /// Deletes the directories that interrupted runs have left in `parent`.
    pub fn remove_abandoned(parent: &Path) {
        for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
            let name = entry.file_name();
            let owner = name.to_str().and_then(|it| it.split_once('-'));
            if owner.is_some_and(|(pid, _)| !Path::new("/proc").join(pid).exists()) {
                drop(fs::remove_dir_all(entry.path()));
            }
        }
    }

    pub fn add_file(&self, relative: &Path, text: &str) -> io::Result<()> {
        let path = self.path.join(relative);
        fs::create_dir_all(path.parent().unwrap_or(&self.path))?;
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
