//! The file name `-`, which stands for standard input or standard output.

use crate::{self as file, text::read_bounded};
use std::{io, path::Path, sync::OnceLock};

/// Returns whether the path stands for a standard stream. A file with that name is `./-`.
pub fn is_dash(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// Returns the name of an input for use in messages.
pub fn input_name(path: &Path) -> String {
    match is_dash(path) {
        true => "standard input".to_owned(),
        false => path.display().to_string(),
    }
}

/// Reads the text of a file, or of standard input for `-`. Standard input is read only once, and
/// later calls return the same text.
pub fn read_text(path: &Path) -> Result<String, String> {
    static INPUT: OnceLock<Result<String, String>> = OnceLock::new();
    if !is_dash(path) {
        return file::text(path).map_err(|error| error.to_string());
    }
    let read = || {
        let (name, result) = (input_name(path), read_bounded(io::stdin()));
        let bytes = result.map_err(|error| format!("cannot read {name}: {error}"))?;
        file::decoded(&bytes, &name).map_err(|error| error.to_string())
    };
    INPUT.get_or_init(read).clone()
}
