//! Turns what a program prints into events, situations and panics.

use crate::{expect::MAX_RESULT_CHARS, failure::BACKTRACE_HEADING, reached, state::State, trace};
use evenkeel_kernel::Stream;

/// The words of Rust's panic message that stand between the thread's name and the location.
const PANICKED: &str = " panicked at ";

/// The number of the workers' errors that a report shows.
const WORKER_ERRORS: usize = 4;

/// The standard output and the standard error of one process.
pub(super) struct Output {
    name: String,
    is_worker: bool,
    stdout: Lines,
    stderr: Lines,
    /// The location and the message of its first panic.
    panic: Option<(String, Vec<String>)>,
    last_error: Option<String>,
}

#[derive(Default)]
struct Lines {
    bytes: Vec<u8>,
    /// The length of the complete lines that were taken.
    taken: usize,
}

impl Lines {
    /// Appends `bytes`, and returns the lines that they complete.
    fn push(&mut self, bytes: &[u8]) -> Vec<String> {
        let end = bytes.iter().rposition(|byte| *byte == b'\n');
        let end = end.map_or(self.taken, |end| self.bytes.len() + end + 1);
        self.bytes.extend(bytes);
        self.take(end)
    }

    fn take(&mut self, end: usize) -> Vec<String> {
        let text = String::from_utf8_lossy(&self.bytes[self.taken..end]);
        self.taken = end;
        let lines = text.lines().filter(|line| !line.is_empty());
        lines.map(str::to_owned).collect()
    }
}

impl Output {
    pub fn new(name: String, is_worker: bool) -> Self {
        Self {
            name,
            is_worker,
            stdout: Lines::default(),
            stderr: Lines::default(),
            panic: None,
            last_error: None,
        }
    }

    /// Returns the process's name in messages.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the last line of its standard error, if it has failed. A worker's event has the code.
    pub fn last_error(&self, code: i32) -> Option<String> {
        let line = self.last_error.as_ref().filter(|_| code != 0)?;
        Some(match self.is_worker {
            true => line.clone(),
            false => format!("{line} (exit code {code})"),
        })
    }

    pub fn receive(
        &mut self,
        state: &mut State,
        stream: Stream,
        bytes: &[u8],
        situations: &[String],
    ) {
        let lines = match stream {
            Stream::Stdout => self.stdout.push(bytes),
            Stream::Stderr => self.stderr.push(bytes),
            Stream::Opened(_) => return,
        };
        self.on_lines(state, stream, lines, situations);
    }

    /// Handles the unfinished lines of a process that has exited.
    pub fn finish(&mut self, state: &mut State, situations: &[String]) {
        let stdout = self.stdout.take(self.stdout.bytes.len());
        self.on_lines(state, Stream::Stdout, stdout, situations);
        let stderr = self.stderr.take(self.stderr.bytes.len());
        self.on_lines(state, Stream::Stderr, stderr, situations);
        self.check_for_panic(state);
    }

    fn on_lines(
        &mut self,
        state: &mut State,
        stream: Stream,
        lines: Vec<String>,
        situations: &[String],
    ) {
        for line in lines {
            let situations = situations.iter().filter(|it| line.contains(*it));
            situations.for_each(|situation| reached(situation));
            let line = printable(&line);
            match (stream, &mut self.panic, line.split_once(PANICKED)) {
                (Stream::Stderr, Some((_, message)), _) => message.push(line),
                (Stream::Stderr, None, Some((thread, at))) if thread.starts_with("thread '") => {
                    self.panic = Some((at.to_owned(), Vec::new()));
                }
                _ => self.record(state, stream, line),
            }
        }
    }

    fn record(&mut self, state: &mut State, stream: Stream, line: String) {
        let event = format!("{} prints: {line}", self.name);
        if stream == Stream::Stderr {
            // An omission is reported with its own time, although the run goes on.
            if self.is_worker && state.log.omission.is_none() {
                let event = trace::line(state.now(), &event);
                let errors = &mut state.log.worker_errors;
                errors.retain(|(earlier, _)| *earlier != line);
                errors.push((line.clone(), event));
                errors.drain(..errors.len().saturating_sub(WORKER_ERRORS));
            }
            self.last_error = Some(line);
        }
        state.record(event);
    }

    /// Fails the run if a thread has panicked. Its message is complete once the thread waits.
    pub fn check_for_panic(&mut self, state: &mut State) {
        if let Some((location, lines)) = self.panic.take() {
            let lines = lines
                .into_iter()
                .take_while(|it| !it.starts_with("note: Some details"));
            let text = Vec::from_iter(lines).join("\n");
            let text = text.replacen("\nstack backtrace:\n", BACKTRACE_HEADING, 1);
            let message = format!("{}{PANICKED}{location}\n{text}", self.name);
            state.fail(location, message);
        }
    }
}

/// Escapes the characters that a terminal would interpret.
fn printable(line: &str) -> String {
    let escape = |it: char| match it.is_control() && it != '\t' {
        true => it.escape_default().to_string(),
        false => it.to_string(),
    };
    line.chars().map(escape).collect()
}

/// Describes the first line in which the standard output differs from `expected`, if there is one.
pub(super) fn unexpected_output(output: &Output, expected: &str) -> Option<String> {
    let actual = String::from_utf8_lossy(&output.stdout.bytes);
    let [actual, expected] =
        [&*actual, expected].map(|it| Vec::from_iter(it.split_inclusive('\n')));
    let mut indexes = 0..actual.len().max(expected.len());
    let index = indexes.find(|index| actual.get(*index) != expected.get(*index))?;
    let [actual, expected] = [actual, expected].map(|lines| match lines.get(index) {
        Some(line) => format!("{line:?}"),
        None => "the end of the output".to_owned(),
    });
    Some(format!(
        "the driver's output differs in line {}\n  actual:   {actual:.MAX_RESULT_CHARS$}\n  \
         expected: {expected:.MAX_RESULT_CHARS$}",
        index + 1
    ))
}
