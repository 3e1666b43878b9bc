//! HTML timelines of what a fleet's controllers did, from flight records and simulation runs. Any
//! string in a record may be untrusted, so none is treated as markup. Users know this crate as
//! `evenkeel::timeline`.

mod bounded;
mod builder;
mod describe;
mod history;
mod lanes;
mod marks;
mod model;
mod process;
mod write;

pub use builder::{Builder, Limits};
pub use history::{History, Life, Messages};
pub use model::{
    Change, End, GroupLine, Halt, Kind, Lane, LeftOut, Mark, Names, Page, Point, Process, Request,
    Source, State, Step, Verdict, VerdictKind,
};
pub use write::WriteError;

use evenkeel_runtime::ReplayError;
use std::{
    hash::{DefaultHasher, Hash, Hasher},
    io::BufRead,
};

const HTML: &str = include_str!("page.html");
/// The page's HTML body, which the dashboard shares.
pub const BODY: &str = include_str!("body.html");
/// The colors and typography that all pages share.
pub const THEME_CSS: &str = include_str!("look.css");
/// The page's style sheet.
pub const STYLE: &str = include_str!("page.css");
/// Helper scripts that all pages share.
pub const SHARED_SCRIPTS: [&str; 4] = [
    include_str!("script/theme.js"),
    include_str!("script/elements.js"),
    include_str!("script/bars.js"),
    include_str!("script/verdict.js"),
];
/// The timeline's scripts, in dependency order.
pub const SCRIPTS: [&str; 6] = [
    include_str!("script/data.js"),
    include_str!("script/marks.js"),
    include_str!("script/rows.js"),
    include_str!("script/chart.js"),
    include_str!("script/panels.js"),
    include_str!("script/page.js"),
];

/// Builds the page for a flight record. Also returns whether the record is truncated in the middle
/// of a line.
///
/// It is not an error if this version's replay differs from the record; the page reports the
/// difference. The page contains no output or arguments of executors, even if an old record does.
///
/// # Errors
/// Returns an error if the record cannot be read.
pub fn of_flight(name: &str, record: impl BufRead) -> Result<(Page, bool), ReplayError> {
    let mut history = History::new(name, record, Messages::Omit)?;
    history.read_steps()?;
    let is_truncated = history.is_truncated();
    Ok((history.into_page(), is_truncated))
}

impl Page {
    /// Renders the page as a self-contained HTML document.
    ///
    /// # Errors
    /// Returns an error if the data cannot be serialized as JSON.
    pub fn html(&self) -> serde_json::Result<String> {
        let data = escape_json(&serde_json::to_string(self)?);
        // The nonce is a hash of all the data. An attacker who controls one string of the record
        // cannot predict it, so an injected script would not run.
        let mut hasher = DefaultHasher::new();
        data.hash(&mut hasher);
        let nonce = format!("{:016x}", hasher.finish());
        let scripts = [SHARED_SCRIPTS.concat(), SCRIPTS.concat()].concat();
        // Untrusted text must not be taken for a placeholder: the data is substituted last, and the
        // title has its braces escaped.
        Ok(HTML
            .replace("{{nonce}}", &nonce)
            .replace("{{title}}", &escape_html(&self.name))
            .replace("{{style}}", &[THEME_CSS, STYLE].concat())
            .replace("{{body}}", BODY)
            .replace("{{script}}", &scripts)
            .replace("{{data}}", &data))
    }
}

/// Escapes JSON for embedding in a `<script>` element. These characters can only occur inside JSON
/// strings, so the value is unchanged.
fn escape_json(json: &str) -> String {
    json.replace('<', "\\u003c")
        .replace('>', "\\u003e")
        .replace('&', "\\u0026")
        .replace('\u{2028}', "\\u2028")
        .replace('\u{2029}', "\\u2029")
}

/// Escapes text for HTML.
fn escape_html(plain: &str) -> String {
    plain
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace('{', "&#123;")
}
