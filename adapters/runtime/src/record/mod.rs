//! The flight record: a log of the controller's inputs and outputs.

pub(crate) mod buffer;
pub(crate) mod delta;
pub(crate) mod flight;
pub(crate) mod redact;
pub(crate) mod tee;
pub(crate) mod truncate;

use serde::Serialize;
use std::io::{self, Write};

fn write_json_line(mut writer: impl Write, value: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(value)?;
    line.push(b'\n');
    writer.write_all(&line)
}
