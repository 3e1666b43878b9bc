//! Logging setup: the filter and format of the library's log on standard error, and the level for
//! the output of `evenkeel run`.

use crate::{
    args::{LogArgs, LogFormat},
    escape, print, show, streams,
};
use clap::ValueEnum;
use std::{
    backtrace::{Backtrace, BacktraceStatus},
    env,
    io::{self, IsTerminal},
    panic,
};
use tracing::Level;
use tracing_subscriber::{
    field::RecordFields,
    filter::{LevelFilter, Targets},
    fmt::{
        self, FormatFields,
        format::{DefaultFields, Writer},
    },
    prelude::*,
    registry,
};

/// The log target that filters use to select the output lines of `evenkeel run`.
const RUN_TARGET: &str = "evenkeel::run";
/// The crates that log in this program. A bare word in a filter that is neither one of these nor a
/// level is treated as a typo.
const KNOWN_TARGETS: [&str; 4] = ["evenkeel", "kube", "hyper", "tower"];

/// Initializes logging from the arguments, falling back to the environment and then to the
/// `default` filter. Returns the level filter for the output of `evenkeel run`.
pub fn init(args: LogArgs, default: Option<&str>) -> LevelFilter {
    let mut warnings = Vec::new();
    let json = args
        .log_format
        .unwrap_or_else(|| format_from_env(&mut warnings))
        == LogFormat::Json;
    let filter = args.log.or_else(|| filter_from_env(&mut warnings));
    let filter = filter.or_else(|| default?.parse().ok());
    let run_level = filter.as_ref().map_or(LevelFilter::INFO, run_output_level);
    if json {
        let layer = fmt::layer().json().flatten_event(true);
        let layer = layer.with_span_list(false).with_writer(|| LogWriter::Json);
        // The command's own warnings and errors are printed at every level.
        let filter = filter.unwrap_or_default();
        let filter = filter.with_target(print::TARGET, LevelFilter::TRACE);
        registry().with(layer.with_filter(filter)).init();
        print::use_json_log();
    } else if let Some(filter) = filter {
        let ansi = env::var_os("NO_COLOR").is_none() && io::stderr().is_terminal();
        let layer = fmt::layer().with_writer(|| LogWriter::Text).with_ansi(ansi);
        let layer = layer.fmt_fields(EscapedFields);
        registry().with(layer.with_filter(filter)).init();
    }
    // The default hook writes to standard error directly, where it could block forever.
    panic::set_hook(Box::new(|panic| {
        let trace = Backtrace::capture();
        match trace.status() {
            BacktraceStatus::Captured => print::error(&format!("{panic}\n{trace}")),
            _ => print::error(panic),
        }
    }));
    for warning in warnings {
        print::warning(&warning);
    }
    run_level
}

/// Writes log entries to standard error. The subscriber passes each entry in one call.
enum LogWriter {
    /// Text, whose colors must not be escaped. [`EscapedFields`] has escaped the rest.
    Text,
    Json,
}

impl io::Write for LogWriter {
    fn write(&mut self, entry: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(entry);
        match self {
            // The log would overwrite the live view.
            _ if show::is_log_suppressed() => {}
            Self::Text => streams::write_stderr(&text),
            Self::Json => streams::write_stderr(&escape::controls(&text)),
        }
        Ok(entry.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Formats the message and the fields of a log entry, and escapes their control characters.
struct EscapedFields;

impl<'w> FormatFields<'w> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, mut out: Writer<'w>, fields: R) -> std::fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        out.write_str(&escape::controls(&text))
    }
}

/// Parses a level such as `debug` or a filter such as `evenkeel=debug,kube=warn`.
///
/// # Errors
/// Fails if the text is empty or malformed, or has a bare word that is neither a level nor a known
/// target.
pub fn parse(text: &str) -> Result<Targets, String> {
    let words = text.split(',').map(str::trim);
    let typo = words.clone().find(|word| {
        let known = KNOWN_TARGETS.iter().any(|target| word.starts_with(target));
        !word.contains('=') && !known && word.parse::<LevelFilter>().is_err()
    });
    if let Some(word) = typo {
        return Err(format!(
            "{word:?} is not a valid log level; use off, error, warn, info, debug or trace, or a \
             filter such as evenkeel=debug,kube=warn"
        ));
    }
    if words.clone().all(str::is_empty) {
        return Err("the filter is empty; use a level such as debug".to_owned());
    }
    parse_targets(text)
}

/// Parses a filter and accepts any target, because `RUST_LOG` may also be meant for other programs.
fn parse_targets(text: &str) -> Result<Targets, String> {
    let trimmed = |part: &str| part.split('=').map(str::trim).collect::<Vec<_>>().join("=");
    let parts = text.split(',').map(trimmed);
    let parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();
    if let Some(part) = parts.iter().find(|part| part.contains(char::is_whitespace)) {
        return Err(format!(
            "{part:?} contains more than one directive; separate them with commas"
        ));
    }
    let filter = parts.join(",").parse::<Targets>();
    filter.map_err(|error| error.to_string())
}

/// Returns the value of an environment variable unless it is unset or blank.
fn non_empty_var(name: &str) -> Option<String> {
    env::var(name).ok().filter(|text| !text.trim().is_empty())
}

/// Reads the filter from `EVENKEEL_LOG`, or else `RUST_LOG`. An invalid value adds a warning.
fn filter_from_env(warnings: &mut Vec<String>) -> Option<Targets> {
    if let Some(text) = non_empty_var("EVENKEEL_LOG") {
        return Some(parse(&text).unwrap_or_else(|error| {
            warnings.push(format!("EVENKEEL_LOG={text}: {error}; using debug"));
            Targets::new().with_default(LevelFilter::DEBUG)
        }));
    }
    let text = non_empty_var("RUST_LOG")?;
    let warn = |error| warnings.push(format!("RUST_LOG={text}: {error}; ignoring it"));
    parse_targets(&text).map_err(warn).ok()
}

/// Reads the format from `EVENKEEL_LOG_FORMAT`. An invalid value adds a warning.
fn format_from_env(warnings: &mut Vec<String>) -> LogFormat {
    let Some(text) = non_empty_var("EVENKEEL_LOG_FORMAT") else {
        return LogFormat::Text;
    };
    LogFormat::from_str(text.trim(), true).unwrap_or_else(|_| {
        warnings.push(format!(
            "EVENKEEL_LOG_FORMAT={text}: expected text or json; using text"
        ));
        LogFormat::Text
    })
}

/// Returns the level that the filter sets for the output of `evenkeel run`. All lines are shown if
/// the filter does not apply to them.
fn run_output_level(filter: &Targets) -> LevelFilter {
    let mut targets = filter.iter();
    if filter.default_level().is_none()
        && !targets.any(|(target, _)| RUN_TARGET.starts_with(target))
    {
        return LevelFilter::INFO;
    }
    let mut levels = [Level::INFO, Level::WARN, Level::ERROR].into_iter();
    let most_verbose = levels.find(|level| filter.would_enable(RUN_TARGET, level));
    most_verbose.map_or(LevelFilter::OFF, LevelFilter::from_level)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_sets_run_output_level() {
        for (text, level) in [
            ("trace", LevelFilter::INFO),
            ("info", LevelFilter::INFO),
            ("WARN", LevelFilter::WARN),
            ("error", LevelFilter::ERROR),
            ("off", LevelFilter::OFF),
            ("kube=debug", LevelFilter::INFO),
            ("warn,kube=debug", LevelFilter::WARN),
            (" evenkeel = warn , kube=debug, ", LevelFilter::WARN),
            ("debug,evenkeel::run=error", LevelFilter::ERROR),
            ("evenkeel", LevelFilter::INFO),
        ] {
            let filter = parse(text).expect(text);
            assert_eq!(run_output_level(&filter), level, "{text}");
        }
    }

    #[test]
    fn malformed_filter_is_rejected() {
        for text in [
            "",
            " , ",
            "dbug",
            "warning",
            "evenkeel=loud",
            "a=b=c",
            "debug kube=warn",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
        let other =
            parse_targets("my_engine=debug").expect("a filter for another program is accepted");
        assert_eq!(run_output_level(&other), LevelFilter::INFO);
    }
}
