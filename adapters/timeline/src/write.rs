//! Writes a page to a file.

use super::Page;
use std::{
    fs::{File, OpenOptions},
    io::{self, Read, Write},
    path::Path,
};

/// The first lines of every page. An existing file that starts differently is never overwritten.
const PAGE_PREFIX: &str = "<!doctype html>\n<!-- A page of Evenkeel. -->\n";

/// The error returned if a page cannot be written to a file.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WriteError {
    /// The file exists and is not a page.
    #[error("the file exists and is not an Evenkeel page; choose another path")]
    NoPage,
    /// An I/O error occurred.
    #[error("cannot write the file: {0}")]
    Unwritable(#[from] io::Error),
}

impl Page {
    /// Writes the page to `path` with mode 0600, because it contains names from the
    /// cluster. An existing file is only overwritten if it is empty or a page.
    ///
    /// # Errors
    /// Returns an error if `path` is some other file or cannot be written.
    pub fn write(&self, path: &Path) -> Result<(), WriteError> {
        let metadata = path.metadata().ok();
        let has_content = metadata.is_some_and(|metadata| metadata.is_file() && metadata.len() > 0);
        if has_content && !is_page(path) {
            return Err(WriteError::NoPage);
        }
        let html = self.html().map_err(io::Error::from)?;
        let mut options = OpenOptions::new();
        options.write(true).create(true).truncate(false);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut file = options.open(path)?;
        if file.metadata()?.is_file() {
            // An existing file would otherwise keep its mode. This fails if another user owns the
            // file.
            #[cfg(unix)]
            file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
            file.set_len(0)?;
        }
        file.write_all(html.as_bytes())?;
        file.flush()?;
        Ok(())
    }
}

fn is_page(path: &Path) -> bool {
    let mut prefix = [0; PAGE_PREFIX.len()];
    let read = File::open(path).and_then(|mut file| file.read_exact(&mut prefix));
    read.is_ok() && prefix == *PAGE_PREFIX.as_bytes()
}
