//! `evenkeel-sim check`: runs scenario files, and prints the results as text or JSON lines.

use super::Format;
use evenkeel_sim::check::{self, ScenarioResult};
use serde_json::json;
use std::{
    io::{self, Write},
    path::{Path, PathBuf},
    process::ExitCode,
};

const HELP: &str = "\
Examples:
  evenkeel-sim check tests/scenarios
  evenkeel-sim check --explain tests/scenarios/failing/halts-once.yaml

Exit status:
  0    all scenarios passed
  1    a scenario failed
  2    invalid usage, or a file is missing or invalid";

/// Arguments of `check`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// Scenario files, directories that contain them, or - for standard input.
    #[arg(required = true)]
    paths: Vec<PathBuf>,
    /// Print a trace of each scenario: time, step, inputs, outputs, and the rule that caused each
    /// output.
    #[arg(long)]
    explain: bool,
    /// Output format. `json` prints one object per file and then a summary, each on its own line.
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

impl Args {
    /// Runs the scenarios and returns the exit code.
    pub fn run(self) -> ExitCode {
        match run(&self.paths, self.explain, self.format) {
            Ok(code) => code,
            // The reader closed the pipe, which is not an error.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("evenkeel-sim: cannot write the results: {error}");
                ExitCode::from(2)
            }
        }
    }
}

/// Runs all scenario files and prints their results.
fn run(paths: &[PathBuf], explain: bool, format: Format) -> io::Result<ExitCode> {
    let expand = |path: &PathBuf| match super::is_dash(path) {
        true => Ok(vec![super::input(path).to_owned()]),
        false => check::find_files(std::slice::from_ref(path)),
    };
    let files = match paths.iter().map(expand).collect::<Result<Vec<_>, _>>() {
        Ok(files) => files.concat(),
        Err(error) => {
            eprintln!("{error}");
            return Ok(ExitCode::from(2));
        }
    };
    let mut out = io::BufWriter::new(io::stdout().lock());
    let (mut passed, mut failed, mut unreadable) = (0u64, 0u64, 0u64);
    for file in &files {
        match check::run_file(file) {
            Ok(result) => {
                match result.failed {
                    None => passed += 1,
                    Some(_) => failed += 1,
                }
                match format {
                    Format::Text => write_text(&mut out, file, &result, explain)?,
                    Format::Json => write_json(&mut out, file, &result, explain)?,
                }
            }
            Err(error) => {
                unreadable += 1;
                out.flush()?;
                eprintln!("{error}");
                if format == Format::Json {
                    let line =
                        json!({"file": file, "result": "unreadable", "error": error.to_string()});
                    writeln!(out, "{line}")?;
                }
            }
        }
    }
    match format {
        Format::Text if unreadable > 0 => {
            writeln!(
                out,
                "{passed} passed, {failed} failed, {unreadable} could not be read"
            )?;
        }
        Format::Text => writeln!(out, "{passed} passed, {failed} failed")?,
        Format::Json => writeln!(
            out,
            "{}",
            json!({"passed": passed, "failed": failed, "unreadable": unreadable})
        )?,
    }
    out.flush()?;
    Ok(ExitCode::from(match (failed, unreadable) {
        (_, 1..) => 2,
        (1.., _) => 1,
        _ => 0,
    }))
}

fn write_text(
    out: &mut impl Write,
    file: &Path,
    result: &ScenarioResult,
    explain: bool,
) -> io::Result<()> {
    match &result.failed {
        None => writeln!(out, "ok {}", result.name)?,
        Some(failed) => writeln!(
            out,
            "FAILED {}\n  {}: {failed}",
            result.name,
            file.display()
        )?,
    }
    if explain {
        for entry in &result.trace {
            let at = format!("{}.{:03}", entry.at_ms / 1000, entry.at_ms % 1000);
            let arrow = if entry.direction == "in" { "->" } else { "<-" };
            let rule = entry
                .rule
                .as_ref()
                .map(|rule| format!("  [{rule}]"))
                .unwrap_or_default();
            writeln!(
                out,
                "  {at:>10} s  step {:>2} {arrow} {}{rule}",
                entry.step, entry.what
            )?;
        }
    }
    Ok(())
}

fn write_json(
    out: &mut impl Write,
    file: &Path,
    result: &ScenarioResult,
    explain: bool,
) -> io::Result<()> {
    let mut line = json!({
        "file": file,
        "scenario": result.name,
        "result": if result.failed.is_none() { "ok" } else { "failed" },
    });
    if let Some(failed) = &result.failed {
        line["step"] = failed.step.into();
        line["kind"] = failed.key.into();
        line["differs"] = json!(failed.mismatches);
    }
    if explain {
        line["story"] = json!(result.trace);
    }
    writeln!(out, "{line}")
}
