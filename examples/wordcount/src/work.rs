//! The work: the parts of the files, and the counts so far.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write},
    path::PathBuf,
    sync::Arc,
};

/// Size in bytes of the part that a worker gets at a time.
const PART_SIZE: u64 = 1 << 20;

/// Returns whether `byte` is in `tr`'s `[:space:]` class.
pub(crate) fn is_space(byte: &u8) -> bool {
    byte.is_ascii_whitespace() || *byte == b'\x0b'
}

/// A part of a file. It covers the words that begin within its byte range.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    file: Arc<PathBuf>,
    offset: u64,
}

/// The number of occurrences of each word.
#[derive(Debug, Default)]
pub(crate) struct Counts(BTreeMap<Vec<u8>, u64>);

impl Counts {
    /// Merges a worker's counts for one finished part.
    pub fn add(&mut self, counts: &[u8]) {
        for line in counts.split(|byte| *byte == b'\n') {
            let mut halves = line.splitn(2, |byte| *byte == b' ');
            let count = halves
                .next()
                .and_then(|count| std::str::from_utf8(count).ok());
            if let (Some(Ok(count)), Some(word)) = (count.map(str::parse::<u64>), halves.next()) {
                *self.0.entry(word.to_vec()).or_default() += count;
            }
        }
    }

    /// Writes all counts as `uniq -c` does.
    pub fn write(&self, mut to: impl Write) -> io::Result<()> {
        for (word, count) in &self.0 {
            write!(to, "{count:7} ")?;
            to.write_all(word)?;
            to.write_all(b"\n")?;
        }
        to.flush()
    }
}

impl Part {
    /// Splits the files into parts.
    pub fn split(files: &[PathBuf]) -> io::Result<Vec<Self>> {
        let mut parts = Vec::new();
        for path in files {
            let path_error =
                |reason: String| io::Error::other(format!("{}: {reason}", path.display()));
            let metadata = path
                .metadata()
                .map_err(|error| path_error(error.to_string()))?;
            if !metadata.is_file() {
                return Err(path_error("not a regular file".to_owned()));
            }
            let file = Arc::new(path.clone());
            parts.extend((0..metadata.len().div_ceil(PART_SIZE)).map(|nth| Self {
                file: file.clone(),
                offset: nth * PART_SIZE,
            }));
        }
        Ok(parts)
    }

    /// Reads the part's text. A word that begins before the part belongs to the previous one, and a
    /// word that begins within it is read to its end.
    pub fn read(&self) -> io::Result<Vec<u8>> {
        let mut file = File::open(&*self.file)?;
        let mut text = Vec::new();
        let mut start = 0;
        if self.offset > 0 {
            file.seek(SeekFrom::Start(self.offset - 1))?;
        }
        let mut file = BufReader::new(file);
        let length = PART_SIZE + u64::from(self.offset > 0);
        file.by_ref().take(length).read_to_end(&mut text)?;
        if self.offset > 0 {
            let space = text.iter().position(is_space);
            start = space.unwrap_or(text.len());
        }
        if start < text.len() && text.last().is_some_and(|last| !is_space(last)) {
            loop {
                let more = file.fill_buf()?;
                let space = more.iter().position(is_space);
                let taken = space.unwrap_or(more.len());
                text.extend_from_slice(&more[..taken]);
                let word_ended = space.is_some() || more.is_empty();
                file.consume(taken);
                if word_ended {
                    break;
                }
            }
        }
        Ok(text.split_off(start))
    }
}
