//! Describes this process's directory and variables to a pool that its user runs on this machine.

use crate::print;
use serde_json::{Map, Value, json};
use std::env;

/// Returns the `caller` of a hire request.
///
/// # Errors
/// Fails if the current directory has been deleted, or if its path is not valid UTF-8.
pub fn describe() -> Result<Value, String> {
    let dir = env::current_dir().map_err(|error| error.to_string())?;
    let dir = dir.to_str().ok_or("its path is not valid UTF-8")?;
    // Without `TMPDIR`, the job would keep the executor's own, which is deleted with it.
    let temp_dir = ("TMPDIR".into(), env::temp_dir().into_os_string());
    let mut variables = Map::new();
    for (name, value) in env::vars_os().chain([temp_dir]) {
        match name.to_str().zip(value.to_str()) {
            Some((name, value)) => drop(variables.insert(name.to_owned(), value.into())),
            None => print::warning(&format!(
                "the job does not get the variable {}, which is not valid UTF-8",
                name.display()
            )),
        }
    }
    Ok(json!({"dir": dir, "env": variables}))
}
