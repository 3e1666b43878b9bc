//! The folders in which processes begin, by the paths that lead there. With a link on the way, as `current` to the newest release,
//! such a path leads elsewhere later; so it does where a folder is replaced by another of its name.

use std::{
    env, fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// The folder that this was started in, as the user sees it.
pub fn logical_cwd() -> PathBuf {
    // A shell tells by which links it has come, and what it tells may be of another program's folder.
    let pwd = env::var_os("PWD").map(PathBuf::from);
    let pwd = pwd.filter(|path| path.is_absolute() && dir_id(path) == dir_id(Path::new(".")));
    pwd.or_else(|| env::current_dir().ok()).unwrap_or_default()
}

/// What tells a folder from all others.
fn dir_id(dir: &Path) -> Option<(u64, u64)> {
    let dir = fs::metadata(dir).ok()?;
    Some((dir.dev(), dir.ino()))
}

/// Folders that are kept in view.
pub struct WorkDirs {
    /// Our own, where processes begin unless their group says otherwise.
    cwd: PathBuf,
    /// That of the fleet file, beside which groups may have theirs, and which one it was.
    file_dir: Option<(PathBuf, Option<(u64, u64)>)>,
}

impl WorkDirs {
    /// Those of a run by that fleet file.
    pub fn new(file: &Path) -> Self {
        let cwd = logical_cwd();
        let file_dir = file
            .parent()
            .filter(|path| *path != cwd)
            .map(Path::to_owned);
        Self {
            cwd,
            file_dir: file_dir.map(|path| (path.clone(), dir_id(&path))),
        }
    }

    /// Goes where our own path leads now. What is new, in words.
    pub fn follow(&mut self) -> Vec<String> {
        let mut moved = Vec::new();
        let current = dir_id(&self.cwd);
        if current.is_some()
            && current != dir_id(Path::new("."))
            && env::set_current_dir(&self.cwd).is_ok()
        {
            moved.push(describe_move(&self.cwd));
        }
        if let Some((file_dir, previous)) = &mut self.file_dir {
            let current = dir_id(file_dir);
            if current.is_some() && current != *previous {
                *previous = current;
                moved.push(describe_move(file_dir));
            }
        }
        moved
    }
}

fn describe_move(dir: &Path) -> String {
    let path = dir.display();
    let change = match dir.canonicalize() {
        Ok(current) if current != dir => format!("leads to {} now", current.display()),
        _ => "is another folder now".to_owned(),
    };
    format!("{path} {change}: executors that are started from now on begin there")
}
