//! Writes standard output on a separate thread, so that a slow reader blocks neither the fleet nor
//! its shutdown.

use crate::print;
use std::{
    io::{self, ErrorKind, Write},
    mem,
    sync::{
        Arc, OnceLock,
        mpsc::{Receiver, SyncSender, TrySendError, sync_channel},
    },
    thread,
    time::Duration,
};

/// Maximum number of lines queued for a slow reader. Further lines are dropped.
const MAX_QUEUED_LINES: usize = 100_000;
/// How long to wait on drop for the reader to consume the queued lines.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// A writer that buffers text and hands it to the output thread on each flush.
pub struct Printer {
    text: Vec<u8>,
    lines: Option<SyncSender<Vec<u8>>>,
    /// The error that stopped the output thread, if any.
    failed: Arc<OnceLock<ErrorKind>>,
    /// Disconnects when the output thread has finished.
    done: Receiver<()>,
    dropped: u64,
}

impl Printer {
    /// Starts a thread that writes to `out`.
    pub fn new(mut out: impl Write + Send + 'static) -> Self {
        let (lines, queue) = sync_channel::<Vec<u8>>(MAX_QUEUED_LINES);
        let (done_sender, done) = sync_channel::<()>(0);
        let failed = Arc::new(OnceLock::new());
        let failure = failed.clone();
        thread::spawn(move || {
            let _done_sender = done_sender;
            for text in queue {
                if let Err(error) = out.write_all(&text).and_then(|()| out.flush()) {
                    let _ = failure.set(error.kind());
                    return;
                }
            }
        });
        Self {
            text: Vec::new(),
            lines: Some(lines),
            failed,
            done,
            dropped: 0,
        }
    }
}

impl Write for Printer {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        self.text.extend_from_slice(text);
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if let Some(kind) = self.failed.get() {
            return Err((*kind).into());
        }
        let text = mem::take(&mut self.text);
        let lines = self.lines.as_ref().filter(|_| !text.is_empty());
        if let Some(Err(TrySendError::Full(_))) = lines.map(|lines| lines.try_send(text)) {
            self.dropped += 1;
        }
        Ok(())
    }
}

impl Drop for Printer {
    fn drop(&mut self) {
        self.lines = None;
        let _ = self.done.recv_timeout(DRAIN_TIMEOUT);
        if self.dropped > 0 {
            print::info(&format!(
                "dropped {} lines because the output was not read fast enough",
                self.dropped
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::{Mutex, mpsc::channel};

    /// A writer that blocks each write until it receives a message.
    struct SlowWriter(Receiver<()>, Arc<Mutex<Vec<u8>>>);

    impl Write for SlowWriter {
        fn write(&mut self, text: &[u8]) -> io::Result<usize> {
            self.0.recv().map_err(|_| ErrorKind::BrokenPipe)?;
            self.1
                .lock()
                .expect("lock is not poisoned")
                .extend_from_slice(text);
            Ok(text.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn slow_reader_does_not_block_and_gets_all_lines() {
        let (read, reads) = channel();
        let output = Arc::new(Mutex::new(Vec::new()));
        let mut printer = Printer::new(SlowWriter(reads, output.clone()));
        for line in ["one\n", "two\n"] {
            printer.write_all(line.as_bytes()).expect("written");
            printer.flush().expect("flush does not block");
        }
        assert!(output.lock().expect("lock is not poisoned").is_empty());
        read.send(()).expect("writer is running");
        read.send(()).expect("writer is running");
        drop(printer);
        assert_eq!(*output.lock().expect("lock is not poisoned"), b"one\ntwo\n");
    }

    #[test]
    fn closed_reader_is_reported() {
        let (read, reads) = channel();
        let mut printer = Printer::new(SlowWriter(reads, Arc::default()));
        printer.write_all(b"one\n").expect("written");
        printer.flush().expect("flush does not block");
        drop(read);
        let kind = loop {
            if let Err(error) = printer.flush() {
                break error.kind();
            }
            thread::yield_now();
        };
        assert_eq!(kind, ErrorKind::BrokenPipe);
    }
}
