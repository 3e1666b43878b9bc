//! `evenkeel report`: generates an HTML report from a flight record.

use crate::{
    args::ReportArgs,
    exit::{CliError, Exit},
    print, replay, stdio,
};
use evenkeel::{
    core::plan::State,
    timeline::{Page, VerdictKind},
};
use std::path::Path;

/// Writes the report and prints a one-line summary.
pub fn report(args: &ReportArgs) -> Result<Exit, CliError> {
    let record = replay::open(&args.flight)?;
    let title = args.flight.file_name().map(Path::new);
    let title = stdio::input_name(title.unwrap_or(&args.flight));
    let (page, truncated) = evenkeel::timeline::of_flight(&title, record)
        .map_err(|error| format!("{}: {error}", stdio::input_name(&args.flight)))?;
    if truncated {
        replay::warn_truncated(&args.flight);
    }
    let exit = match &args.output {
        Some(output) if stdio::is_dash(output) => print_page(&page)?,
        Some(output) => write_page(&page, output)?,
        None if stdio::is_dash(&args.flight) => print_page(&page)?,
        None => write_page(&page, &args.flight.with_extension("html"))?,
    };
    Ok(match page.verdict.standing {
        VerdictKind::Well => exit,
        VerdictKind::Broken | VerdictKind::Differs => Exit::Failed,
    })
}

fn summary(page: &Page) -> String {
    let state = page.status.as_ref().filter(|it| it.state != State::Healthy);
    let state = state.map_or(String::new(), |it| {
        format!("the fleet was {}; ", it.headline)
    });
    let halt = match page.halt.and_then(|halt| halt.until) {
        Some(_) => "it had halted and was resumed; ",
        None => "",
    };
    format!("{state}{halt}{}", page.verdict.says)
}

/// Prints the report to standard output, and the summary to standard error.
fn print_page(page: &Page) -> Result<Exit, CliError> {
    let html = page.html();
    let exit = print::text(&html.map_err(|error| format!("cannot render the report: {error}"))?);
    print::info(&summary(page));
    Ok(exit)
}

/// Writes the report to a file, and prints its path and the summary.
fn write_page(page: &Page, output: &Path) -> Result<Exit, CliError> {
    let file = output.display();
    let written = page.write(output);
    written.map_err(|error| format!("{file}: {error}; use -o to choose another output path"))?;
    Ok(print::line(&format!("{file}: {}", summary(page))))
}
