//! `evenkeel-sim report`: renders a test case or a flight record as an HTML report.

use super::is_dash;
use evenkeel::runtime;
use evenkeel_sim::{
    pages,
    search::play_recorded,
    test_case::{ExpectedViolation, TestCase},
};
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::ExitCode,
};

const HELP: &str = "\
Examples:
  evenkeel-sim report story.yaml
  evenkeel-sim report flight.jsonl -o page.html

The report is a single HTML file that works offline. Open it in a browser.

Exit status:
  0    the report was written; no invariant was violated
  1    the report was written; an invariant was violated
  2    invalid usage, or the file is neither a test case nor a flight record;
       also if the result differs from the one recorded in the file, in which
       case the report is still written and shows the mismatch";

/// Arguments of `report`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// A test case written by `search`, a flight record written by `evenkeel run --record`, or - for
    /// standard input.
    file: PathBuf,
    /// File to write the report to, or - for standard output. Defaults to the input path with the
    /// extension `.html`.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// A rendered report, and the exit code that the command returns for it.
struct Rendered {
    page: evenkeel::timeline::Page,
    code: ExitCode,
}

impl Args {
    /// Writes the report and returns the exit code.
    pub fn run(self) -> ExitCode {
        let output = match &self.output {
            Some(output) => output.clone(),
            None if is_dash(&self.file) => self.file.clone(),
            None => self.file.with_extension("html"),
        };
        match self.render().and_then(|rendered| write(&rendered, &output)) {
            Ok(code) => code,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                ExitCode::from(2)
            }
        }
    }

    fn render(&self) -> Result<Rendered, String> {
        if is_dash(&self.file) {
            return render_stdin();
        }
        let file = self.file.display().to_string();
        let opened = File::open(&self.file).map_err(|error| {
            format!(
                "{file}: cannot read the file: {error}; specify a test case file or a flight \
                 record"
            )
        })?;
        let name = self.file.file_name().unwrap_or(self.file.as_os_str());
        let name = name.to_string_lossy();
        if runtime::is_record(&self.file) {
            return render_flight_record(&file, &name, BufReader::new(opened));
        }
        let (case, expected) = TestCase::read(&self.file)
            .map_err(|error| format!("{error}; expected a test case file or a flight record"))?;
        Ok(render_test_case(&file, &name, &case, expected.as_ref()))
    }
}

/// Renders standard input, which can only be read once and is therefore held in memory.
fn render_stdin() -> Result<Rendered, String> {
    let name = "standard input";
    let text = io::read_to_string(io::stdin()).map_err(|error| format!("{name}: {error}"))?;
    match TestCase::parse(&text) {
        Ok((case, expected)) => Ok(render_test_case(name, name, &case, expected.as_ref())),
        Err(_) if text.starts_with('{') => render_flight_record(name, name, text.as_bytes()),
        Err(error) => Err(format!(
            "{name}: {error}; expected a test case file or a flight record"
        )),
    }
}

/// Runs and renders a test case. `file` names it in messages, and `name` in the report.
fn render_test_case(
    file: &str,
    name: &str,
    case: &TestCase,
    expected: Option<&ExpectedViolation>,
) -> Rendered {
    let (result, recorder) = play_recorded(case);
    let page = pages::page(name, case, expected, &result, &recorder);
    let code = match page.verdict.standing {
        evenkeel::timeline::VerdictKind::Well => ExitCode::SUCCESS,
        evenkeel::timeline::VerdictKind::Broken => ExitCode::from(1),
        evenkeel::timeline::VerdictKind::Differs => {
            eprintln!("evenkeel-sim: {file}: {}", page.verdict.says);
            ExitCode::from(2)
        }
    };
    Rendered { page, code }
}

fn render_flight_record(file: &str, name: &str, record: impl BufRead) -> Result<Rendered, String> {
    let (page, truncated) =
        evenkeel::timeline::of_flight(name, record).map_err(|error| format!("{file}: {error}"))?;
    if truncated {
        eprintln!("evenkeel-sim: {file}: ignoring the incomplete last line of the flight record");
    }
    let code = if page.verdict.standing == evenkeel::timeline::VerdictKind::Differs {
        eprintln!("evenkeel-sim: {file}: {}", page.verdict.says);
        ExitCode::from(2)
    } else {
        ExitCode::SUCCESS
    };
    Ok(Rendered { page, code })
}

fn write(rendered: &Rendered, output: &Path) -> Result<ExitCode, String> {
    if is_dash(output) {
        let html = rendered.page.html().map_err(io::Error::from);
        return match html.and_then(|html| io::stdout().write_all(html.as_bytes())) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(format!("cannot write the report: {error}"))
            }
            _ => Ok(rendered.code),
        };
    }
    let file = output.display();
    let written = rendered.page.write(output);
    written.map_err(|error| format!("{file}: {error}; use -o to choose the output file"))?;
    println!("{file}: {}", rendered.page.verdict.says);
    Ok(rendered.code)
}
