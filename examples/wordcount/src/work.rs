//! Tracks the work: the file parts that remain to be counted, and the counts so far.

use evenkeel::Load;
use std::{
    collections::{BTreeMap, VecDeque},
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

#[derive(Debug, Default)]
pub(crate) struct Work {
    /// Parts that are not assigned to a worker.
    pub todo: VecDeque<Part>,
    /// Number of parts not yet counted, including assigned ones.
    pub remaining: usize,
    counts: BTreeMap<Vec<u8>, u64>,
}

impl Work {
    pub fn from_files(files: &[PathBuf]) -> io::Result<Self> {
        let mut work = Self::default();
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
            let parts = (0..metadata.len().div_ceil(PART_SIZE)).map(|nth| Part {
                file: file.clone(),
                offset: nth * PART_SIZE,
            });
            work.todo.extend(parts);
        }
        work.remaining = work.todo.len();
        Ok(work)
    }

    /// Returns the current load for the autoscaler.
    pub fn load(&self) -> Load {
        Load {
            running: (self.remaining - self.todo.len()) as u64,
            waiting: self.todo.len() as u64,
            ..Load::default()
        }
    }

    /// Merges a worker's counts for one finished part.
    pub fn complete_part(&mut self, counts: &[u8]) {
        self.remaining -= 1;
        for line in counts.split(|byte| *byte == b'\n') {
            let mut halves = line.splitn(2, |byte| *byte == b' ');
            let count = halves
                .next()
                .and_then(|count| std::str::from_utf8(count).ok());
            if let (Some(Ok(count)), Some(word)) = (count.map(str::parse::<u64>), halves.next()) {
                *self.counts.entry(word.to_vec()).or_default() += count;
            }
        }
    }

    /// Writes all counts as `uniq -c` does.
    pub fn write(&self, mut to: impl Write) -> io::Result<()> {
        for (word, count) in &self.counts {
            write!(to, "{count:7} ")?;
            to.write_all(word)?;
            to.write_all(b"\n")?;
        }
        to.flush()
    }
}

impl Part {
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
