//! Finds the pages of the manual and their code blocks, for the build script and the tests.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// The files and directories that make up the manual, relative to the repository.
pub const SOURCES: [&str; 2] = ["README.md", "docs"];

/// A fenced code block.
pub struct Block {
    /// The number of the first line of `code` in its page, starting at 1.
    pub line: usize,
    /// The text after the opening fence, such as `rust`.
    pub language: String,
    pub code: String,
}

/// Returns the repository's directory.
pub fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// Returns the path and the text of each page. The paths are relative to the repository.
pub fn pages() -> Vec<(PathBuf, String)> {
    let (mut pages, mut pending) = (Vec::new(), Vec::from(SOURCES.map(PathBuf::from)));
    while let Some(path) = pending.pop() {
        let full = root().join(&path);
        if full.is_dir() {
            let entries = fs::read_dir(full).expect("the directory is readable");
            pending.extend(entries.map(|entry| path.join(entry.expect("an entry").file_name())));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            let text = fs::read_to_string(full).expect("the page is readable");
            pages.push((path, text));
        }
    }
    pages.sort();
    pages
}

/// Returns the fenced code blocks of a page, including indented ones.
pub fn blocks(page: &str) -> Vec<Block> {
    let (mut blocks, mut lines) = (Vec::new(), page.lines().zip(1..));
    while let Some((line, number)) = lines.next() {
        let line = line.trim();
        let language = line.trim_start_matches(['`', '~']);
        let fence = &line[..line.len() - language.len()];
        if fence.len() >= 3 {
            let code = lines.by_ref().take_while(|(line, _)| line.trim() != fence);
            blocks.push(Block {
                line: number + 1,
                language: language.to_owned(),
                code: code.flat_map(|(line, _)| [line, "\n"]).collect(),
            });
        }
    }
    blocks
}
