//! `evenkeel replay`: replays a flight record and compares the outputs with the recorded ones.

use crate::{
    args::ReplayArgs,
    exit::{CliError, Exit},
    print, stdio,
};
use evenkeel::{
    core::{Output, flight::Difference},
    runtime::{ReplayError, replay as play},
};
use std::{
    fs::File,
    io::{self, BufRead, BufReader},
    path::Path,
};

/// Replays the record and prints the result.
pub fn replay(args: &ReplayArgs) -> Result<Exit, CliError> {
    let name = stdio::input_name(&args.flight);
    let replayed = play(open(&args.flight)?).map_err(|error| match &error {
        ReplayError::Differs { difference, .. } => {
            let details = format_difference(difference);
            CliError(Exit::Failed, format!("{name}: {error}\n{details}"))
        }
        _ => format!("{name}: {error}").into(),
    })?;
    if replayed.truncated {
        warn_truncated(&args.flight);
    }
    Ok(print::line(&format!(
        "{name}: replay matches: fleet {}, {} steps",
        replayed.fleet, replayed.steps
    )))
}

/// Opens a flight record, or standard input for `-`.
pub fn open(flight: &Path) -> Result<Box<dyn BufRead>, CliError> {
    if stdio::is_dash(flight) {
        return Ok(Box::new(io::stdin().lock()));
    }
    let name = flight.display();
    let open_error = |error: io::Error| match error.kind() {
        io::ErrorKind::NotFound => format!("{name}: no such file; check the path"),
        _ => format!("{name}: cannot read the file: {error}"),
    };
    let file = File::open(flight).map_err(open_error)?;
    Ok(Box::new(BufReader::new(file)))
}

/// Warns that a record is truncated, for example because the run was killed with SIGKILL.
pub fn warn_truncated(flight: &Path) {
    print::warning(&format!(
        "{}: the record is truncated; ignoring its incomplete last line",
        stdio::input_name(flight)
    ));
}

fn format_difference(difference: &Difference) -> String {
    let describe = |output: &Option<Box<Output>>| match output {
        None => "no further output".to_owned(),
        Some(output) => serde_json::to_string(output).unwrap_or_else(|error| error.to_string()),
    };
    let (recorded, replayed) = (
        describe(&difference.recorded),
        describe(&difference.replayed),
    );
    format!("  recorded: {recorded}\n  replayed: {replayed}")
}
