//! `evenkeel report`: generates an HTML report from a flight record.

use crate::{
    args::ReportArgs,
    exit::{CliError, Exit},
    print, replay,
};
use evenkeel::page::{self, Standing};

/// Writes the report and prints its path and a one-line summary.
pub fn report(args: &ReportArgs) -> Result<Exit, CliError> {
    let record = replay::open(&args.flight)?;
    let name = args.flight.file_name().unwrap_or(args.flight.as_os_str());
    let (page, truncated) = page::of_flight(&name.to_string_lossy(), record)
        .map_err(|error| format!("{}: {error}", args.flight.display()))?;
    if truncated {
        replay::warn_truncated(&args.flight);
    }
    let default_output = args.flight.with_extension("html");
    let output = args.output.as_ref().unwrap_or(&default_output);
    let file = output.display();
    let written = page.write(output);
    written.map_err(|error| format!("{file}: {error}; use -o to choose another output path"))?;
    let exit = print::line(&format!("{file}: {}", page.verdict.says));
    Ok(match page.verdict.standing {
        Standing::Well => exit,
        Standing::Broken | Standing::Differs => Exit::Failed,
    })
}
