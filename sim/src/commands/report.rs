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
    after_help = "EXAMPLES\n  evenkeel-sim report story.yaml\n  evenkeel-sim report flight.jsonl -o page.html\n\nThe page is one file that needs no network: open it in a browser.\n\nEXIT CODES\n  0  the page is written; no invariant is broken\n  1  the page is written; an invariant is broken\n  2  usage, or a file that is neither a story nor a flight record; or one that comes to something else than it says: then\n     the page is written, and says so"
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
            format!("{file}: can't be read: {error}; name a story file or a flight record")
        })?;
        let name = self.file.file_name().unwrap_or(self.file.as_os_str());
        let name = name.to_string_lossy();
        if shell::is_record(&self.file) {
            return render_flight_record(&self.file, &name, opened);
        }
        let (case, expected) = TestCase::read(&self.file).map_err(|error| {
            format!("{error}; a page is made of a story file or of a flight record")
        })?;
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
        eprintln!(
            "evenkeel-sim: {file}: the record ends in the middle of a line, which is left out"
        );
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
    written.map_err(|error| format!("{file}: {error}; -o says where the page is written"))?;
    println!("{file}: {}", rendered.page.verdict.says);
    Ok(rendered.code)
}
