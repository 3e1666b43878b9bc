//! The protocol and the executor of a shuffle engine, whose driver is in `driver.rs`.
//!
//! Job `n` adds up `n` times the squares of the numbers below 6,000. Each mapper splits the results
//! for its part into partitions, and keeps them. Each reducer fetches one partition from all mappers.

mod connection;
mod executor;
mod socket;

pub use self::{
    connection::{Connection, Output, Reduced},
    executor::serve,
    socket::{Connect, Listener, Socket},
};

use evenkeel::PodTemplate;
use std::error::Error;

/// The number of map tasks in a job.
pub const PARTS: usize = 6;
/// The number of reduce tasks in a job.
pub const PARTITIONS: usize = 4;

/// Any error.
pub type BoxError = Box<dyn Error + Send + Sync>;

/// Returns the template that runs this program as an executor, from the image `shuffle:VERSION`.
///
/// # Errors
/// Fails if the program's path is unknown.
pub fn template(version: u32) -> Result<PodTemplate, BoxError> {
    let program = std::env::current_exe()?.display().to_string();
    let image = format!("shuffle:{version}");
    Ok(PodTemplate::from_command(&image, [&program, "executor"])?)
}
