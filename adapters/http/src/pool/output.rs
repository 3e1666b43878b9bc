//! Reads a hired executor's output for its client: exactly once and in order, or with a report of
//! what may be missing.
//!
//! A log stream can end early and can only be opened at the start of the retained log. So the
//! reader reopens it as needed, and skips what the client already has. A checksum of the skipped
//! bytes reveals whether the log was rotated in the meantime.

use evenkeel_core::ExecutorId;
use evenkeel_port::{LogError, LogParams, LogText};
use evenkeel_runtime::{Handle, Internals, PodRetention};
use futures::{
    StreamExt,
    future::{BoxFuture, Shared},
};
use std::{fmt, str::FromStr, time::Duration};
use tokio::time::{sleep, timeout};

/// Maximum number of bytes in one piece of output.
const MAX_PIECE_BYTES: usize = 16 << 10;
/// How long a followed log may be silent after the executor's end. A dead node never closes it.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout for opening a log, and for each chunk of the final pass.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Delay before the log of a running executor is reopened.
const REOPEN_DELAY: Duration = Duration::from_secs(2);

const ROTATED: &str = "the executor's log was rotated before all of it was read";

/// A position in an executor's output: the number of bytes before it, and their FNV-1a hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Cursor {
    offset: u64,
    hash: u64,
}

impl Cursor {
    pub const START: Self = Self {
        offset: 0,
        hash: 0xcbf2_9ce4_8422_2325,
    };

    /// A position that matches no log.
    const UNKNOWN: Self = Self { offset: 0, hash: 0 };

    fn advance(&mut self, bytes: &[u8]) {
        self.offset += bytes.len() as u64;
        for byte in bytes {
            self.hash = (self.hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:x}", self.offset, self.hash)
    }
}

impl FromStr for Cursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (offset, hash) = text.split_once('.').ok_or(())?;
        Ok(Self {
            offset: offset.parse().map_err(drop)?,
            hash: u64::from_str_radix(hash, 16).map_err(drop)?,
        })
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Piece {
    /// Output, and the position after it.
    Bytes(Vec<u8>, Cursor),
    /// Output may be missing here, for this reason.
    Gap(String),
}

/// Opens an executor's log.
pub(super) type OpenLog =
    Box<dyn Fn(LogParams) -> BoxFuture<'static, Result<LogText, LogError>> + Send + Sync>;

/// One opened log.
struct Pass {
    log: LogText,
    /// Whether the executor had ended when the log was opened.
    is_final: bool,
    /// The position in the log, while it is before the reader's cursor.
    skipped: Option<Cursor>,
}

enum PassEnd {
    Complete,
    /// The log does not begin with what the client has.
    Rotated,
    Failed(String),
}

pub(super) struct OutputReader {
    open: OpenLog,
    /// Resolves when the executor has ended.
    ended: Shared<BoxFuture<'static, ()>>,
    cursor: Cursor,
    /// Whether the next pass starts at the end of the log, because the cursor cannot be found.
    starts_at_end: bool,
    pass: Option<Pass>,
    /// Output that was read but not returned yet.
    pending: Vec<u8>,
    /// Whether the latest pass that found the cursor reached the end of the log.
    reached_end: bool,
    is_finished: bool,
    _retention: Option<PodRetention>,
}

impl OutputReader {
    /// Creates a reader of the output after `cursor`, or of new output only.
    pub fn new(
        handle: &Handle,
        executor: ExecutorId,
        cursor: Option<Cursor>,
        ended: Shared<BoxFuture<'static, ()>>,
    ) -> Self {
        let (retention, handle) = (Internals(handle).retain_pod(executor), handle.clone());
        let open: OpenLog = Box::new(move |options| {
            let handle = handle.clone();
            Box::pin(async move { handle.log(executor, options).await })
        });
        Self {
            _retention: Some(retention),
            ..Self::with_log(open, cursor, ended)
        }
    }

    fn with_log(
        open: OpenLog,
        cursor: Option<Cursor>,
        ended: Shared<BoxFuture<'static, ()>>,
    ) -> Self {
        Self {
            open,
            ended,
            cursor: cursor.unwrap_or(Cursor::UNKNOWN),
            starts_at_end: cursor.is_none(),
            pass: None,
            pending: Vec::new(),
            reached_end: false,
            is_finished: false,
            _retention: None,
        }
    }

    /// Returns the next piece, or `None` when the executor has ended and all output was returned.
    pub async fn next(&mut self) -> Option<Piece> {
        while self.pending.is_empty() {
            if self.is_finished {
                return None;
            }
            let gap = match self.pass.take() {
                Some(pass) => self.read(pass).await,
                None => self.begin_pass().await,
            };
            if let Some(reason) = gap {
                return Some(Piece::Gap(reason));
            }
        }
        let rest = self
            .pending
            .split_off(self.pending.len().min(MAX_PIECE_BYTES));
        let bytes = std::mem::replace(&mut self.pending, rest);
        self.cursor.advance(&bytes);
        Some(Piece::Bytes(bytes, self.cursor))
    }

    /// Opens the log. Like the other steps, returns the reason for a gap if there is one.
    async fn begin_pass(&mut self) -> Option<String> {
        let is_final = futures::poll!(self.ended.clone()).is_ready();
        let options = LogParams {
            follow: !is_final,
            tail: self.starts_at_end.then_some(0),
        };
        let log = timeout(REQUEST_TIMEOUT, (self.open)(options)).await;
        let log = match log.unwrap_or_else(|_| Err(LogError::Failed("timeout".to_owned()))) {
            Ok(log) => log,
            Err(error) => {
                let end = PassEnd::Failed(error.to_string());
                return self.end_pass(is_final, end).await;
            }
        };
        let must_skip = !std::mem::take(&mut self.starts_at_end) && self.cursor != Cursor::START;
        self.reached_end &= must_skip;
        self.pass = Some(Pass {
            log,
            is_final,
            skipped: must_skip.then_some(Cursor::START),
        });
        None
    }

    /// Reads one chunk.
    async fn read(&mut self, mut pass: Pass) -> Option<String> {
        let (ended, is_final) = (self.ended.clone(), pass.is_final);
        let is_silent = async {
            ended.await;
            sleep(match is_final {
                true => REQUEST_TIMEOUT,
                false => SILENCE_TIMEOUT,
            })
            .await;
        };
        let chunk = tokio::select! {
            biased;
            chunk = pass.log.next() => chunk,
            () = is_silent => Some(Err(std::io::ErrorKind::TimedOut.into())),
        };
        let end = match (chunk, &mut pass.skipped) {
            (Some(Err(error)), _) => {
                PassEnd::Failed(LogError::Failed(error.to_string()).to_string())
            }
            (None, None) => PassEnd::Complete,
            (None, Some(_)) => PassEnd::Rotated,
            (Some(Ok(chunk)), None) => {
                let gap = chunk.is_empty().then(|| ROTATED.to_owned());
                (self.pending, self.pass) = (chunk, Some(pass));
                return gap;
            }
            (Some(Ok(mut chunk)), Some(skipped)) => {
                let left = usize::try_from(self.cursor.offset - skipped.offset);
                let is_discontinuous = chunk.is_empty();
                let new = chunk.split_off(left.unwrap_or(usize::MAX).min(chunk.len()));
                skipped.advance(&chunk);
                if *skipped == self.cursor {
                    (pass.skipped, self.pending, self.reached_end) = (None, new, false);
                } else if is_discontinuous || skipped.offset == self.cursor.offset {
                    return self.end_pass(is_final, PassEnd::Rotated).await;
                }
                self.pass = Some(pass);
                return None;
            }
        };
        drop(pass);
        self.end_pass(is_final, end).await
    }

    async fn end_pass(&mut self, is_final: bool, end: PassEnd) -> Option<String> {
        self.is_finished = is_final;
        match end {
            // A log that was followed to its end needs no second reading. The final pass only
            // checks that, which is impossible if the log was rotated or its pod was deleted.
            PassEnd::Rotated | PassEnd::Failed(_) if is_final && self.reached_end => return None,
            PassEnd::Rotated => {
                self.starts_at_end = true;
                return Some(ROTATED.to_owned());
            }
            PassEnd::Failed(reason) if is_final => return Some(reason),
            PassEnd::Failed(_) => {}
            PassEnd::Complete => self.reached_end = true,
        }
        let _ = timeout(REOPEN_DELAY, self.ended.clone()).await;
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_port::util::lock;
    use futures::{FutureExt, stream};
    use std::sync::Mutex;

    /// Reads an executor that ends after `seconds`. Each entry of `passes` is the result of opening
    /// its log: chunks separated by `|`, where `!` is a read error, or `None` if the pod is gone.
    /// Returns the output, with `?` for each gap.
    async fn read(has: &str, seconds: u64, passes: &[Option<&'static str>]) -> String {
        let passes = Mutex::new(Vec::from(passes).into_iter());
        let open: OpenLog = Box::new(move |_| {
            let pass = lock(&passes).next().expect("the log is not opened again");
            let log = pass.map(|pass| {
                let chunks = pass.split('|').map(|chunk| match chunk {
                    "!" => Err(std::io::ErrorKind::ConnectionReset.into()),
                    chunk => Ok(chunk.as_bytes().to_vec()),
                });
                stream::iter(chunks).boxed()
            });
            Box::pin(async move { log.ok_or(LogError::Gone) })
        });
        let mut cursor = Cursor::START;
        cursor.advance(has.as_bytes());
        let cursor = cursor.to_string().parse().ok();
        let ended = sleep(Duration::from_secs(seconds)).boxed().shared();
        let (mut reader, mut text) = (OutputReader::with_log(open, cursor, ended), Vec::new());
        while let Some(piece) = reader.next().await {
            match piece {
                Piece::Bytes(bytes, _) => text.extend(bytes),
                Piece::Gap(_) => text.push(b'?'),
            }
        }
        String::from_utf8(text).expect("the output is text")
    }

    #[tokio::test(start_paused = true)]
    async fn output_is_resumed_without_loss_or_repetition() {
        assert_eq!(read("abc", 1, &[Some("ab|cd"), Some("abcde")]).await, "de");
        let broken = [Some("ab|!"), None, Some("a|bc"), Some("abcd")];
        assert_eq!(read("", 5, &broken).await, "abcd");
        // The pod of a killed executor is gone, and a long log has been rotated.
        assert_eq!(read("", 1, &[Some("ab"), None]).await, "ab");
        assert_eq!(read("", 1, &[Some("abc"), Some("c")]).await, "abc");
    }

    #[tokio::test(start_paused = true)]
    async fn possible_loss_is_reported() {
        assert_eq!(read("", 1, &[Some("ab|!"), None]).await, "ab?");
        assert_eq!(read("", 1, &[Some("a||c"), Some("c")]).await, "a?c");
        let rotated = [Some("xyz"), Some("new"), Some("xyznew")];
        assert_eq!(read("ab", 1, &rotated).await, "?new");
    }
}
