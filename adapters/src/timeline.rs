//! Timeline pages that show what a fleet's controllers did, each a self-contained HTML file that
//! needs no network.
//!
//! A [`Builder`] takes the steps of a flight record (see [`of_flight`]), or of a simulation run
//! with several processes and faults, and produces a [`Page`], which is plain data. [`Page::html`]
//! embeds that data in an HTML file with the script that draws it.
//!
//! Any string in a record may be untrusted, so none is treated as markup. The data is embedded as
//! JSON with markup characters escaped, the script inserts it as text, and the page's Content
//! Security Policy allows no other scripts and no requests.
//!
//! ```no_run
//! use std::{error::Error, fs::{self, File}, io::BufReader};
//!
//! fn main() -> Result<(), Box<dyn Error>> {
//!     let record = BufReader::new(File::open("flight.jsonl")?);
//!     let (page, _) = evenkeel::timeline::of_flight("flight.jsonl", record)?;
//!     fs::write("flight.html", page.html()?)?;
//!     Ok(())
//! }
//! ```

pub use evenkeel_timeline::{
    Builder, Change, End, GroupLine, Halt, Kind, Lane, LeftOut, Limits, Mark, Names, Page, Point,
    Process, Request, Source, State, Step, Verdict, VerdictKind, WriteError, of_flight,
};
