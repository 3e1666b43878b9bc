//! The part of a volume that has been synced, which is all that survives the loss of a machine.
//!
//! Syncing a file saves its content and, as on ext4 and XFS, the path that leads to it. Syncing a
//! directory saves its entries, but not the content of its files.

use super::{Inode, Inodes};
use std::{
    collections::BTreeMap,
    ffi::OsString,
    fs::{self, Metadata, Permissions},
    io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

/// The saved files and directories, by their inode number.
#[derive(Default)]
pub struct Durable(BTreeMap<u64, Node>);

struct Node {
    inode: Inode,
    permissions: Permissions,
    is_directory: bool,
    content: Vec<u8>,
    entries: BTreeMap<OsString, u64>,
}

impl Durable {
    fn node(&mut self, real: &Metadata, inodes: &mut Inodes) -> &mut Node {
        let inode = *inodes.get(real);
        self.0.entry(inode.number).or_insert_with(|| Node {
            inode,
            permissions: real.permissions(),
            is_directory: real.is_dir(),
            content: Vec::new(),
            entries: BTreeMap::new(),
        })
    }

    /// Saves the file or the directory that `path` leads to, and returns its number.
    pub fn save(&mut self, path: &Path, inodes: &mut Inodes) -> io::Result<u64> {
        let real = path.metadata()?;
        let (mut entries, mut content) = (BTreeMap::new(), Vec::new());
        if real.is_dir() {
            for entry in fs::read_dir(path)? {
                let entry = entry?;
                let number = self.node(&entry.metadata()?, inodes).inode.number;
                entries.insert(entry.file_name(), number);
            }
        } else {
            content = fs::read(path)?;
        }
        let (inode, node) = (*inodes.get(&real), self.node(&real, inodes));
        (node.inode, node.permissions) = (inode, real.permissions());
        (node.entries, node.content) = (entries, content);
        Ok(inode.number)
    }

    /// Saves each entry on the way from `root` to `path`.
    pub fn save_path(&mut self, root: &Path, path: &Path, inodes: &mut Inodes) -> io::Result<()> {
        for (child, parent) in path.ancestors().zip(path.ancestors().skip(1)) {
            let Some(name) = child.file_name().filter(|_| parent.starts_with(root)) else {
                break;
            };
            let real = child.metadata()?;
            let number = self.node(&real, inodes).inode.number;
            let parent = self.node(&parent.metadata()?, inodes);
            if parent.entries.get(name) == Some(&number) {
                continue;
            }
            let parent = parent.inode.number;
            for (other, node) in &mut self.0 {
                // A rename is atomic, so the old name goes with the arrival of the new one.
                if real.is_dir() || real.nlink() == 1 {
                    node.entries.retain(|_, it| *it != number);
                }
                if *other == parent {
                    node.entries.insert(name.to_owned(), number);
                }
            }
        }
        Ok(())
    }

    /// Saves everything at and below `path`.
    pub fn save_tree(&mut self, path: &Path, inodes: &mut Inodes) -> io::Result<()> {
        let number = self.save(path, inodes)?;
        let names = Vec::from_iter(self.0[&number].entries.keys().cloned());
        (names.iter()).try_for_each(|name| self.save_tree(&path.join(name), inodes))
    }

    /// Replaces the files under `root` with the saved ones.
    pub fn restore(&mut self, root: &Path, inodes: &mut Inodes) -> io::Result<()> {
        let number = self.node(&root.metadata()?, inodes).inode.number;
        fs::remove_dir_all(root)?;
        let mut restored = BTreeMap::<u64, PathBuf>::new();
        let mut pending = vec![(root.to_owned(), number)];
        while let Some((path, number)) = pending.pop() {
            let node = &self.0[&number];
            match (restored.get(&number), node.is_directory) {
                // Only one of the two parents of a moved directory was synced.
                (Some(_), true) => continue,
                (Some(first), false) => fs::hard_link(first, &path)?,
                (None, true) => fs::create_dir(&path)?,
                (None, false) => fs::write(&path, &node.content)?,
            }
            fs::set_permissions(&path, node.permissions.clone())?;
            inodes.insert(&path.metadata()?, node.inode);
            pending.extend(node.entries.iter().map(|(name, it)| (path.join(name), *it)));
            restored.insert(number, path);
        }
        self.0.retain(|number, _| restored.contains_key(number));
        Ok(())
    }
}
