//! `evenkeel-sim report`: renders a test case or a flight record as an HTML report.

use evenkeel::{page, shell};
use evenkeel_sim::{pages, search::play_recorded, test_case::TestCase};
use std::{
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
    process::ExitCode,
};

/// Arguments of `report`.
#[derive(clap::Args)]
#[command(
    after_help = "EXAMPLES\n  evenkeel-sim report story.yaml\n  evenkeel-sim report flight.jsonl -o \
         page.html\n\nThe report is a single HTML file that works offline. Open it in a \
         browser.\n\nEXIT CODES\n  0  the report was written; no invariant was violated\n  1  the \
         report was written; an invariant was violated\n  2  usage error, or the file is neither \
         a test case nor a flight record; also if the result differs from\n     the one recorded \
         in the file, in which case the report is still written and shows the mismatch"
)]
pub struct Args {
    /// A test case written by `search`, or a flight record written by `evenkeel run --record`.
    file: PathBuf,
    /// File to write the report to, overwriting any existing file. Defaults to the input path with
    /// the extension `.html`.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// A rendered report, and the exit code that the command returns for it.
struct Rendered {
    page: page::Page,
    code: ExitCode,
}

impl Args {
    /// Writes the report and returns the exit code.
    pub fn run(self) -> ExitCode {
        let output = self
            .output
            .clone()
            .unwrap_or_else(|| self.file.with_extension("html"));
        match self.render().and_then(|rendered| write(&rendered, &output)) {
            Ok(code) => code,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                ExitCode::from(2)
            }
        }
    }

    fn render(&self) -> Result<Rendered, String> {
        let file = self.file.display();
        let opened = File::open(&self.file).map_err(|error| {
            format!(
                "{file}: cannot read the file: {error}; specify a test case file or a flight \
                 record"
            )
        })?;
        let name = self.file.file_name().unwrap_or(self.file.as_os_str());
        let name = name.to_string_lossy();
        if shell::is_record(&self.file) {
            return render_flight_record(&self.file, &name, opened);
        }
        let (case, expected) = TestCase::read(&self.file)
            .map_err(|error| format!("{error}; expected a test case file or a flight record"))?;
        let (result, recorder) = play_recorded(&case);
        let page = pages::page(&name, &case, expected.as_ref(), &result, &recorder);
        let code = match page.verdict.standing {
            page::Standing::Well => ExitCode::SUCCESS,
            page::Standing::Broken => ExitCode::from(1),
            page::Standing::Differs => {
                eprintln!("evenkeel-sim: {file}: {}", page.verdict.says);
                ExitCode::from(2)
            }
        };
        Ok(Rendered { page, code })
    }
}

fn render_flight_record(path: &Path, name: &str, opened: File) -> Result<Rendered, String> {
    let file = path.display();
    let (page, truncated) = page::of_flight(name, BufReader::new(opened))
        .map_err(|error| format!("{file}: {error}"))?;
    if truncated {
        eprintln!("evenkeel-sim: {file}: ignoring the incomplete last line of the flight record");
    }
    let code = if page.verdict.standing == page::Standing::Differs {
        eprintln!("evenkeel-sim: {file}: {}", page.verdict.says);
        ExitCode::from(2)
    } else {
        ExitCode::SUCCESS
    };
    Ok(Rendered { page, code })
}

fn write(rendered: &Rendered, output: &Path) -> Result<ExitCode, String> {
    let file = output.display();
    let written = rendered.page.write(output);
    written.map_err(|error| format!("{file}: {error}; use -o to choose the output file"))?;
    println!("{file}: {}", rendered.page.verdict.says);
    Ok(rendered.code)
}
