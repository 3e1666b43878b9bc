//! Follows a hire request from the queue to the executor's end, across lost connections.
//!
//! The job runs at most once: the pool hands over the arguments only after this client has the
//! executor's receipt, and every later connection presents that receipt.

use super::{
    Args, caller,
    outcome::{exit_like_executor, report_disruption},
    output::Output,
    release::Release,
    request::{Held, Request},
    wait::WaitReporter,
};
use crate::{
    client::api::{Api, ApiError, ResponseStream},
    exit::{CliError, Exit},
    print,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use evenkeel_runtime::status_lines;
use http::Method;
use serde_json::Value;
use std::{
    io,
    ops::ControlFlow::{self, Break, Continue},
    path::Path,
    thread,
    time::{Duration, Instant},
};

/// Maximum time without data before the connection counts as lost. A pool sends a heartbeat every
/// 15 s.
const READ_TIMEOUT: Duration = Duration::from_secs(45);
/// How long to keep reconnecting to an unreachable pool, for example while its driver restarts.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(120);
/// Delay between reconnection attempts.
const RECONNECT_DELAY: Duration = Duration::from_millis(500);
/// How long after `--timeout` to wait for the pool's own refusal.
const TIMEOUT_GRACE: Duration = Duration::from_secs(2);
/// Maximum number of discarded files that a warning names.
const MAX_NAMED_FILES: usize = 20;
/// The exit status after `--timeout`, as in timeout(1).
const TIMED_OUT: Exit = Exit::Code(124);
/// The exit status of a process that SIGPIPE has killed.
const BROKEN_PIPE: Exit = Exit::Code(141);

/// Why a connection has ended.
enum End {
    /// The command is finished.
    Final(Result<Exit, CliError>),
    /// The request has changed, and must be sent again.
    Changed,
    /// The response was cut off.
    Disconnected,
    /// The request failed, but may succeed later.
    Unreachable(CliError),
}

impl End {
    fn error(exit: Exit, message: impl Into<String>) -> Self {
        Self::Final(Err(CliError(exit, message.into())))
    }
}

/// The state of one hire request.
pub struct Session<'a> {
    args: &'a Args,
    request: Request,
    output: Output,
    release: Release,
    deadline: Option<Instant>,
    held: Option<Held>,
    /// When the pool last responded.
    last_contact: Option<Instant>,
    /// The reason for the wait that was printed last, until an executor is hired.
    wait_reason: Option<String>,
    wait_reporter: WaitReporter,
    is_output_complete: bool,
}

impl<'a> Session<'a> {
    pub fn new(args: &'a Args, request: Request, output: Output, release: Release) -> Self {
        let timeout = args.timeout.map(|span| Duration::from_millis(span.0));
        Self {
            args,
            request,
            output,
            release,
            deadline: timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
            held: None,
            last_contact: None,
            wait_reason: None,
            wait_reporter: WaitReporter::new(&args.pool),
            is_output_complete: true,
        }
    }

    /// Sends the request, and repeats it after each lost connection, until the executor has ended.
    pub fn run(mut self) -> Result<Exit, CliError> {
        loop {
            match self.connect() {
                End::Final(result) => return result,
                End::Changed => continue,
                End::Unreachable(error) if self.may_retry() => {
                    if self.held.is_none() {
                        let message = format!("cannot reach the pool: {}", error.1);
                        self.report_wait("unreachable", message);
                    }
                }
                End::Unreachable(error) if self.last_contact.is_none() => return Err(error),
                End::Disconnected if self.may_retry() => {}
                _ if self.has_timed_out() => return Err(self.timeout_error()),
                _ => {
                    report_disruption("node_lost", None);
                    let reason = format!("lost the connection to pool {}", self.args.pool);
                    return Err(CliError(Exit::Unreachable, reason));
                }
            }
            if self.has_timed_out() {
                return Err(self.timeout_error());
            }
            thread::sleep(RECONNECT_DELAY);
        }
    }

    fn may_retry(&self) -> bool {
        let is_recent = |contact: Instant| contact.elapsed() < RECONNECT_TIMEOUT;
        match self.held {
            Some(_) => self.last_contact.is_some_and(is_recent),
            None => self.args.wait_for_pool || self.last_contact.is_some_and(is_recent),
        }
    }

    fn remaining_wait(&self) -> Option<Duration> {
        let deadline = self.deadline?;
        Some(deadline.saturating_duration_since(Instant::now()))
    }

    fn has_timed_out(&self) -> bool {
        self.held.is_none() && self.remaining_wait() == Some(Duration::ZERO)
    }

    fn timeout_error(&self) -> CliError {
        let reason = self.wait_reason.as_deref().unwrap_or("none was free");
        let message = format!("timed out waiting for an executor: {reason}");
        CliError(TIMED_OUT, message)
    }

    /// Sends the request once and handles the response.
    fn connect(&mut self) -> End {
        let api = match self.args.api() {
            Ok(api) => api,
            Err(error) if error.0 == Exit::Unreachable => return End::Unreachable(error),
            Err(error) if self.last_contact.is_some() => return End::Unreachable(error),
            Err(error) => return End::Final(Err(error)),
        };
        let body = self.request.body(self.held.as_ref(), self.remaining_wait());
        // The variables come in addition to files that may already fill an ordinary request.
        let resource = match self.request.caller {
            Some(_) => "hires?large=true",
            None => "hires",
        };
        match api.open_stream(Method::POST, resource, Some(&body)) {
            Ok(stream) => self.follow(&api, stream),
            Err(error) => self.on_request_error(error),
        }
    }

    fn on_request_error(&mut self, error: ApiError) -> End {
        let (code, is_transient) = (error.code, is_transient(&error));
        let error = CliError::from(error);
        match code {
            // The user has too many requests. The pool has not accepted this one.
            Some(429) if self.held.is_none() => {
                self.last_contact = Some(Instant::now());
                self.report_wait("too_many_requests", error.1);
                End::Disconnected
            }
            _ if is_transient => End::Unreachable(error),
            _ => End::Final(Err(error)),
        }
    }

    /// Handles the lines of a response until it ends.
    fn follow(&mut self, api: &Api, mut stream: ResponseStream<'_>) -> End {
        let mut buffer = Vec::new();
        loop {
            self.last_contact = Some(Instant::now());
            let is_waiting = self.held.is_none();
            let mut limit = READ_TIMEOUT;
            if let Some(remaining) = self.remaining_wait().filter(|_| is_waiting) {
                limit = limit.min(remaining.saturating_add(TIMEOUT_GRACE));
            }
            match stream.next_within(limit) {
                Ok(Some(chunk)) => buffer.extend(chunk),
                Ok(None) | Err(_) => return End::Disconnected,
            }
            while let Some(end) = buffer.iter().position(|byte| *byte == b'\n') {
                let notice = serde_json::from_slice(&buffer[..end]).unwrap_or_default();
                buffer.drain(..=end);
                if let Break(end) = self.on_notice(api, &notice) {
                    return end;
                }
            }
        }
    }

    fn on_notice(&mut self, api: &Api, notice: &Value) -> ControlFlow<End> {
        let text = |key: &str| notice[key].as_str().unwrap_or_default();
        let (executor, message) = (text("executor"), text("message"));
        match text("notice") {
            "waiting" => {
                let message = match notice["place"].as_u64() {
                    Some(place) => format!("{message} (place {place} in the queue)"),
                    None => message.to_owned(),
                };
                self.report_wait(text("reason"), message);
            }
            "reserved" => {
                self.hold(executor, text("receipt"));
                return self.start(api, executor, notice);
            }
            "hired" => {
                self.hold(executor, text("receipt"));
                self.wait_reporter.done();
                if self.wait_reason.take().is_some() {
                    print::info(&format!("hired executor {executor}"));
                }
            }
            "requeued" => {
                self.held = None;
                self.release.set(None);
                self.report_wait("requeued", message.to_owned());
            }
            "log" => return self.write(text("text").as_bytes()),
            "output" => {
                match STANDARD.decode(text("data")) {
                    Ok(bytes) => self.write(&bytes)?,
                    Err(error) => self.report_gap(&format!("the pool sent invalid data: {error}")),
                }
                if let Some(held) = &mut self.held {
                    held.cursor = Some(text("cursor").to_owned());
                }
            }
            "gap" => self.report_gap(message),
            "drain" => {
                // The largest deadline stands for `drain_timeout: never`.
                let deadline = notice["deadline"].as_u64().filter(|end| *end < u64::MAX);
                let times = deadline.zip(notice["at"].as_u64());
                report_disruption("evicted", times.map(|(end, now)| end.saturating_sub(now)));
                print::info(&format!("the pool will reclaim executor {executor} soon"));
            }
            // A refusal does not concern an executor that is already held, whose end follows.
            "refused" if self.held.is_none() => {
                return Break(match text("reason") {
                    "timeout" => End::Final(Err(self.timeout_error())),
                    _ => End::error(Exit::Usage, message),
                });
            }
            "lost" => return self.finish(notice),
            _ => {}
        }
        Continue(())
    }

    fn hold(&mut self, executor: &str, receipt: &str) {
        if self.held.is_none() {
            self.release.set(Some(executor.to_owned()));
            self.held = Some(Held {
                executor: executor.to_owned(),
                receipt: receipt.to_owned(),
                cursor: None,
            });
        }
    }

    /// Lets a reserved executor run the job.
    fn start(&mut self, api: &Api, executor: &str, reserved: &Value) -> ControlFlow<End> {
        if self.request.needs_payload() && reserved["versions"]["payload"].is_null() {
            self.release.now();
            let reason = "the pool's executors do not support --file and --stdin";
            return Break(End::error(Exit::Usage, reason));
        }
        let host = reserved["host"].as_str();
        if self.request.caller.is_none() && host.is_some_and(|host| api.is_own_driver(host)) {
            match caller::describe() {
                Ok(caller) => {
                    self.request.caller = Some(caller);
                    return Break(End::Changed);
                }
                Err(reason) => {
                    self.release.now();
                    let reason = format!("cannot run the job in the current directory: {reason}");
                    return Break(End::error(Exit::Usage, reason));
                }
            }
        }
        let path = format!("executors/{executor}/start");
        match api.send_json(Method::POST, &path, &Value::Null) {
            // A reconnect with the receipt starts the executor too.
            Err(error) if is_transient(&error) => Break(End::Disconnected),
            // After any other error, the response reports what has become of the executor.
            _ => Continue(()),
        }
    }

    fn finish(&mut self, lost: &Value) -> ControlFlow<End> {
        self.release.set(None);
        if let Some(last_lines) = lost["evidence"]["message"].as_str()
            && self.output.is_empty()
        {
            self.write(format!("{}\n", last_lines.trim_end()).as_bytes())?;
        }
        let flushed = self.output.flush();
        self.check_write(flushed)?;
        self.report_discarded(&lost["discarded"]);
        let result = exit_like_executor(lost, self.is_output_complete);
        Break(End::Final(result))
    }

    /// Warns about the files that the job has written, and that are deleted with its executor.
    fn report_discarded(&self, paths: &Value) {
        let paths = paths
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str);
        let written = paths.filter(|path| !self.request.has_sent(Path::new(path)));
        let written = Vec::from_iter(written.map(str::to_owned));
        if !written.is_empty() {
            print::warning(&format!(
                "the job's directory is deleted with its executor, which discards {}; write files \
                 that you need to an absolute path or to shared storage",
                status_lines::some(written.into_iter(), MAX_NAMED_FILES, ", ")
            ));
        }
    }

    fn write(&mut self, bytes: &[u8]) -> ControlFlow<End> {
        let written = self.output.write(bytes);
        self.check_write(written)
    }

    /// Releases the executor and ends the command if its output cannot be delivered.
    fn check_write(&self, result: io::Result<()>) -> ControlFlow<End> {
        let Err(error) = result else {
            return Continue(());
        };
        self.release.now();
        Break(match error.kind() {
            io::ErrorKind::BrokenPipe => End::Final(Ok(BROKEN_PIPE)),
            _ => {
                let reason = format!("cannot write to standard output: {error}");
                End::error(Exit::Failed, reason)
            }
        })
    }

    /// Prints and reports why the command waits, if the message is new.
    ///
    /// Older Dask and Spark plugins read this line while it is the last one. They depend on its
    /// prefix, on the words "cannot reach the pool", and on another line when the wait ends.
    fn report_wait(&mut self, reason: &str, message: String) {
        if self.wait_reason.as_ref() != Some(&message) {
            print::info(&format!("waiting for an executor: {message}"));
            let responded = self.last_contact.is_some();
            self.wait_reporter.waiting(reason, &message, responded);
            self.wait_reason = Some(message);
        }
    }

    fn report_gap(&mut self, reason: &str) {
        self.is_output_complete = false;
        print::warning(&format!("output is missing here: {reason}"));
    }
}

/// Returns whether a later attempt may succeed.
fn is_transient(error: &ApiError) -> bool {
    !error.is_permanent() && matches!(error.code, None | Some(408 | 429 | 500..))
}
