//! `evenkeel logs`: prints the output of an executor.

use super::{args::LogsArgs, parse_executor};
use crate::{
    client::{api::Api, responses::Executors},
    escape::LogFilter,
    exit::{CliError, Exit},
    print,
};
use evenkeel::port::LogParams;
use std::io::{self, Write};

/// Prints the executor's log, and follows it if requested.
pub fn logs(args: &LogsArgs) -> Result<Exit, CliError> {
    let (mut selector, executor) = args
        .whom
        .split_argument(args.executor.as_deref(), "the executor")?;
    let (pod_fleet, id) = parse_executor(&executor)?;
    selector.fleet = selector.fleet.or(pod_fleet);
    if let Some(resource) = args.resource.connect(selector.fleet.as_deref())? {
        let id = id
            .parse()
            .map_err(|_| "a Fleet's worker needs an ID such as 1-3, or a pod name")?;
        let (follow, tail) = (args.follow, args.tail);
        return print_log(resource.log(id, LogParams { follow, tail })?);
    }
    let api = selector.api()?;
    let tail = args.tail.map(|tail| format!("&tail={tail}"));
    let tail = tail.unwrap_or_default();
    let path = format!("executors/{id}/log?follow={}{tail}", args.follow);
    let mut log = match api.get_stream(&path) {
        Ok(log) => log,
        Err(error) => {
            let is_missing = error.code == Some(404);
            let CliError(exit, message) = error.into();
            let hint = if is_missing {
                executors_hint(&api)
            } else {
                None
            };
            return Err(CliError(exit, message + &hint.unwrap_or_default()));
        }
    };
    if let Some(note) = log.header("evenkeel-note") {
        print::info(&format!("{id}: {note}"));
    }
    print_log(|| Ok(log.next()?))
}

/// Prints the parts that `next` returns, until it returns `None`.
fn print_log<T: AsRef<[u8]>>(
    mut next: impl FnMut() -> Result<Option<T>, CliError>,
) -> Result<Exit, CliError> {
    let mut out = io::stdout().lock();
    let mut filter = LogFilter::for_stream(&out);
    while let Some(text) = next()? {
        let text = filter.apply(text.as_ref());
        match out.write_all(&text).and_then(|()| out.flush()) {
            Ok(()) => {}
            // The reader closed the pipe, as `head` does.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
            Err(error) => return Err(format!("cannot write to standard output: {error}").into()),
        }
    }
    Ok(Exit::Success)
}

/// Returns a hint that lists the fleet's executors, for appending to a "not found" error.
fn executors_hint(api: &Api) -> Option<String> {
    Some(api.get::<Executors>("executors").ok()?.hint())
}
