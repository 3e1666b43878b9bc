//! Pages that show what a fleet's controllers did: one HTML file that needs nothing else, and no network.
//!
//! A [`Builder`] is fed what happened (a flight record: [`of_flight`]; a story of the simulator, with several processes and
//! faults) and gives a [`Page`]: plain data. [`Page::html`] puts that into a file, with the script that draws it.
//!
//! Every text of a record may come from a stranger, so none is taken for markup: the data travel as JSON in which no markup
//! can begin, the script puts them into the page as text, and the page's own policy allows no other script and no request.
//!
//! ```no_run
//! use std::{error::Error, fs::{self, File}, io::BufReader};
//!
//! fn main() -> Result<(), Box<dyn Error>> {
//!     let record = BufReader::new(File::open("flight.jsonl")?);
//!     let (page, _) = evenkeel::page::of_flight("flight.jsonl", record)?;
//!     fs::write("flight.html", page.html()?)?;
//!     Ok(())
//! }
//! ```

mod bounded;
mod builder;
mod describe;
mod lanes;
mod marks;
mod model;
mod process;
mod write;

pub use builder::{Builder, Limits};
pub use model::{
    Change, End, GroupLine, Kind, Lane, LeftOut, Mark, Names, Page, Point, Process, Request,
    Source, Standing, State, Step, Verdict,
};
pub use write::NotWritten;

use crate::shell::{ReplayError, open_record};
use std::{
    hash::{DefaultHasher, Hash, Hasher},
    io::BufRead,
};

const HTML: &str = include_str!("page.html");
/// What is seen of a page: the dashboard shows the same.
pub(crate) const BODY: &str = include_str!("body.html");
/// Colours and type, as everywhere.
pub(crate) const THEME_CSS: &str = include_str!("look.css");
pub(crate) const STYLE: &str = include_str!("page.css");
/// What a script of any page may need.
pub(crate) const SHARED_SCRIPTS: [&str; 3] = [
    include_str!("script/theme.js"),
    include_str!("script/elements.js"),
    include_str!("script/bars.js"),
];
/// What each part needs comes before it.
pub(crate) const SCRIPTS: [&str; 6] = [
    include_str!("script/data.js"),
    include_str!("script/marks.js"),
    include_str!("script/rows.js"),
    include_str!("script/chart.js"),
    include_str!("script/panels.js"),
    include_str!("script/page.js"),
];

/// The one process of a flight record.
const FLIGHT_PROCESS: u32 = 1;

/// The page of a flight record, and whether the record breaks off in the middle of a line.
///
/// That it is played differently by this version is no error: the page says so.
///
/// # Errors
/// It can't be read.
pub fn of_flight(name: &str, record: impl BufRead) -> Result<(Page, bool), ReplayError> {
    let (head, mut steps) = open_record(record)?;
    let mut builder = Builder::new(name, Source::Flight, head.fleet.clone());
    let mut head = Some(head);
    while let Some(step) = steps.next() {
        let (_, step) = step?;
        if let Some(head) = head.take() {
            builder.begins(FLIGHT_PROCESS, step.at, head);
        }
        if let Some(replay) = builder.replay(FLIGHT_PROCESS) {
            if let Some(config) = steps.config() {
                replay.reconfigure(config.clone());
            }
            replay.configure(steps.knobs());
        }
        builder.step(FLIGHT_PROCESS, step.at, &step);
    }
    Ok((builder.finish(), steps.is_truncated()))
}

impl Page {
    /// The page as one HTML file.
    ///
    /// # Errors
    /// The data can't be written as JSON.
    pub fn html(&self) -> serde_json::Result<String> {
        let data = escape_json(&serde_json::to_string(self)?);
        // Who writes one string of a record does not know it, so no script of theirs would run even if it got in.
        let mut hasher = DefaultHasher::new();
        data.hash(&mut hasher);
        let nonce = format!("{:016x}", hasher.finish());
        let scripts = [SHARED_SCRIPTS.concat(), SCRIPTS.concat()].concat();
        // What strangers have said comes last, or has no braces.
        Ok(HTML
            .replace("{{nonce}}", &nonce)
            .replace("{{title}}", &escape_html(&self.name))
            .replace("{{style}}", &[THEME_CSS, STYLE].concat())
            .replace("{{body}}", BODY)
            .replace("{{script}}", &scripts)
            .replace("{{data}}", &data))
    }
}

/// JSON in which no markup can begin or end: these characters are only within its strings.
fn escape_json(json: &str) -> String {
    json.replace('<', "\\u003c")
        .replace('>', "\\u003e")
        .replace('&', "\\u0026")
        .replace('\u{2028}', "\\u2028")
        .replace('\u{2029}', "\\u2029")
}

/// As text of an HTML page.
fn escape_html(plain: &str) -> String {
    plain
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace('{', "&#123;")
}
