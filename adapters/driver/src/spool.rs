//! Writes output on a separate thread, so that a slow reader or disk delays nothing else.

use evenkeel_port::util::lock;
use std::{
    collections::VecDeque,
    io::{self, Write},
    mem,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// How long [`Spool::drain`] waits for a reader that accepts nothing.
const STALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The size of the largest write, so that a slow reader shows progress within a long message.
const MAX_WRITE_BYTES: usize = 16 << 10;

/// What a full [`Spool`] does with another message.
#[derive(Clone, Copy)]
pub enum Overflow {
    /// Drops the oldest messages, so that the reader always gets the last ones. The function
    /// receives the number of dropped lines before the spool's thread writes the next message.
    DropOldest(fn(u64)),
    /// Returns an error, for output that must not have gaps.
    Fail,
}

/// A bounded queue of messages that a thread writes in order. Clones share the queue. The thread
/// ends once all clones are dropped and the queue is empty.
#[derive(Clone)]
pub struct Spool(Arc<Owner>);

/// Closes the queue when it is dropped.
struct Owner(Arc<Shared>);

struct Shared {
    /// The value of the label `output` in the metrics.
    name: &'static str,
    capacity: usize,
    overflow: Overflow,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    queue: VecDeque<Box<[u8]>>,
    /// The total size of the messages in `queue`.
    bytes: usize,
    /// Number of lines in the message that is being written, if there is one.
    writing: Option<u64>,
    /// Number of dropped lines that have not been reported yet.
    dropped: u64,
    last_progress: Option<Instant>,
    /// The error that has stopped the thread.
    error: Option<io::Error>,
    is_abandoned: bool,
    is_closed: bool,
}

impl State {
    fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.writing.is_none()
    }

    fn check(&self) -> io::Result<()> {
        let copy = |error: &io::Error| io::Error::new(error.kind(), error.to_string());
        self.error.as_ref().map(copy).map_or(Ok(()), Err)
    }

    fn pop(&mut self) -> Option<Box<[u8]>> {
        let message = self.queue.pop_front()?;
        self.bytes -= message.len();
        Some(message)
    }
}

fn count_lines(message: &[u8]) -> u64 {
    message.iter().filter(|byte| **byte == b'\n').count() as u64
}

impl Spool {
    /// Starts a thread that writes to `out`. The queue holds up to `capacity` bytes, or a single
    /// larger message.
    pub fn new(
        name: &'static str,
        out: impl Write + Send + 'static,
        capacity: usize,
        overflow: Overflow,
    ) -> Self {
        let shared = Arc::new(Shared {
            name,
            capacity,
            overflow,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        let spool = Self(Arc::new(Owner(shared.clone())));
        thread::spawn(move || {
            let error = shared.write_queue(out).err();
            let mut state = lock(&shared.state);
            *state = State {
                error,
                ..State::default()
            };
            shared.changed.notify_all();
        });
        spool
    }

    fn shared(&self) -> &Shared {
        &self.0.0
    }

    /// Queues a message without waiting for the reader. An empty message only checks for errors.
    ///
    /// # Errors
    /// Fails if an earlier write has failed, or as [`Overflow::Fail`] describes.
    pub fn send(&self, message: impl Into<Box<[u8]>>) -> io::Result<()> {
        let (shared, message) = (self.shared(), message.into());
        let mut state = lock(&shared.state);
        state.check()?;
        if message.is_empty() {
            return Ok(());
        }
        let mut dropped = 0;
        while state.bytes > 0 && state.bytes + message.len() > shared.capacity {
            if let Overflow::Fail = shared.overflow {
                let limit = shared.capacity >> 20;
                let reason = format!("more than {limit} MiB are waiting to be written");
                return Err(io::Error::new(io::ErrorKind::TimedOut, reason));
            }
            dropped += state.pop().map_or(0, |oldest| count_lines(&oldest));
        }
        if state.is_idle() {
            shared.changed.notify_all();
        }
        state.dropped += dropped;
        state.bytes += message.len();
        state.queue.push_back(message);
        drop(state);
        if dropped > 0 {
            shared.count_dropped(dropped);
        }
        Ok(())
    }

    /// Exports the counter of dropped lines at 0. Call this once a recorder is installed.
    pub fn export_metric(&self) {
        let help = "Lines of output that were dropped because their reader was too slow";
        metrics::describe_counter!("evenkeel_dropped_lines_total", help);
        self.shared().count_dropped(0);
    }

    /// Returns whether all messages have been written.
    pub fn is_idle(&self) -> bool {
        lock(&self.shared().state).is_idle()
    }

    /// Returns a writer that sends the text since the last flush as one message.
    pub fn writer(&self) -> SpoolWriter {
        SpoolWriter {
            spool: self.clone(),
            message: Vec::new(),
        }
    }

    /// Blocks until all messages are written, however long that takes. Gives up for good if the
    /// reader accepts nothing for 5 seconds. Returns the number of lines that are lost.
    pub fn drain(&self) -> u64 {
        self.shared().drain(STALL_TIMEOUT)
    }

    /// Like [`drain`](Self::drain), but does not block, and also gives up when `cancel` resolves.
    pub async fn drain_until(&self, cancel: impl Future) -> u64 {
        if !self.is_idle() {
            let spool = self.clone();
            tokio::select! {
                _ = tokio::task::spawn_blocking(move || spool.drain()) => {}
                _ = cancel => self.shared().update(|state| state.is_abandoned = true),
            }
        }
        self.shared().drain(Duration::ZERO)
    }
}

impl Shared {
    fn update(&self, change: impl FnOnce(&mut State)) {
        change(&mut lock(&self.state));
        self.changed.notify_all();
    }

    fn count_dropped(&self, lines: u64) {
        metrics::counter!("evenkeel_dropped_lines_total", "output" => self.name).increment(lines);
    }

    fn drain(&self, stall_timeout: Duration) -> u64 {
        let (started, mut state) = (Instant::now(), lock(&self.state));
        while !state.is_idle() && !state.is_abandoned {
            let since = state.last_progress.map_or(started, |at| at.max(started));
            match stall_timeout.checked_sub(since.elapsed()) {
                Some(remaining) => {
                    let waited = self.changed.wait_timeout(state, remaining);
                    state = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                None => state.is_abandoned = true,
            }
        }
        let queued: u64 = state.queue.iter().map(|it| count_lines(it)).sum();
        queued + state.writing.unwrap_or(0) + state.dropped
    }

    /// Waits until there is a message to write, or the queue is closed.
    fn wait_for_message(&self) -> MutexGuard<'_, State> {
        let mut state = lock(&self.state);
        state.writing = None;
        if state.is_idle() {
            self.changed.notify_all();
        }
        let is_empty = |state: &mut State| state.queue.is_empty() && !state.is_closed;
        let waited = self.changed.wait_while(state, is_empty);
        waited.unwrap_or_else(PoisonError::into_inner)
    }

    fn write_queue(&self, mut out: impl Write) -> io::Result<()> {
        // A reader that stays behind gets one report of its losses in each interval.
        const REPORT_INTERVAL: Duration = Duration::from_secs(10);
        let mut reported_at: Option<Instant> = None;
        loop {
            let mut state = self.wait_for_message();
            let Some(message) = state.pop() else {
                return Ok(());
            };
            state.writing = Some(count_lines(&message));
            let is_due = reported_at.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL);
            let dropped = match is_due || state.queue.is_empty() {
                true => mem::take(&mut state.dropped),
                false => 0,
            };
            drop(state);
            if let (Overflow::DropOldest(report), 1..) = (self.overflow, dropped) {
                reported_at = Some(Instant::now());
                report(dropped);
            }
            for part in message.chunks(MAX_WRITE_BYTES) {
                out.write_all(part).and_then(|()| out.flush())?;
                lock(&self.state).last_progress = Some(Instant::now());
            }
        }
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.0.update(|state| state.is_closed = true);
    }
}

/// A writer that sends its text to a [`Spool`] when it is flushed or dropped.
pub struct SpoolWriter {
    spool: Spool,
    message: Vec<u8>,
}

impl Write for SpoolWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // Bound the memory of a caller that rarely flushes, but never split a line.
        if self.message.len() >= MAX_WRITE_BYTES && self.message.ends_with(b"\n") {
            self.flush()?;
        }
        self.message.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.spool.send(mem::take(&mut self.message))
    }
}

impl Drop for SpoolWriter {
    fn drop(&mut self) {
        let _ = self.flush();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{
        io::{PipeReader, Read},
        sync::atomic::{AtomicU64, Ordering::Relaxed},
    };

    /// Returns a spool for 10 bytes whose thread is blocked in a message of one line.
    fn stalled(overflow: Overflow) -> (Spool, PipeReader) {
        let (mut reader, writer) = io::pipe().expect("a pipe");
        let spool = Spool::new("test", writer, 10, overflow);
        let line = [vec![b' '; 4 << 20], vec![b'\n']].concat();
        spool.send(line).expect("the queue is empty");
        reader.read_exact(&mut [0]).expect("the write has begun");
        (spool, reader)
    }

    fn read_rest(spool: Spool, reader: PipeReader) -> String {
        drop(spool);
        let text = io::read_to_string(reader).expect("the pipe is readable");
        text.trim_start().to_owned()
    }

    #[test]
    fn full_spool_drops_and_counts_the_oldest_lines() {
        static DROPPED: AtomicU64 = AtomicU64::new(0);
        let count = |lines| _ = DROPPED.fetch_add(lines, Relaxed);
        let (spool, reader) = stalled(Overflow::DropOldest(count));
        for line in (100..200).map(|n| format!("{n}\n")) {
            spool.send(line.as_bytes()).expect("the line is queued");
        }
        assert_eq!(read_rest(spool, reader), "198\n199\n");
        assert_eq!(DROPPED.load(Relaxed), 98);
    }

    #[test]
    fn full_spool_that_allows_no_gaps_fails_and_keeps_its_queue() {
        let (spool, reader) = stalled(Overflow::Fail);
        let sent = [b"one\n", b"two\n", b"six\n"].map(|line| spool.send(&line[..]).is_ok());
        assert_eq!(sent, [true, true, false]);
        assert_eq!(read_rest(spool, reader), "one\ntwo\n");
    }

    #[tokio::test]
    async fn drain_counts_the_lines_that_a_stalled_reader_misses() {
        let (spool, _reader) = stalled(Overflow::Fail);
        spool.send(&b"one\ntwo\n"[..]).expect("the lines fit");
        assert_eq!(spool.drain_until(std::future::ready(())).await, 3);
        assert_eq!(spool.shared().drain(Duration::MAX), 3);
    }

    #[test]
    fn closed_reader_is_reported() {
        let (spool, reader) = stalled(Overflow::Fail);
        drop(reader);
        spool.shared().drain(Duration::from_secs(120));
        let error = spool.writer().flush().expect_err("the pipe is closed");
        assert_eq!(error.kind(), io::ErrorKind::BrokenPipe);
    }
}
