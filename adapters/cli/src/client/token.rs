//! Reads the control API's bearer token from a file.

use crate::{exit::CliError, print, stdio};
use std::{os::unix::fs::PermissionsExt, path::Path};

/// Returns whether other users on this machine can read the file. Always false in a pod, which has
/// no other users.
fn is_world_readable(file: &Path) -> bool {
    let has_mode = |path: &Path, bits: u32| {
        let metadata = path.metadata();
        metadata.is_ok_and(|metadata| metadata.permissions().mode() & bits != 0)
    };
    let in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    let path = file.canonicalize().unwrap_or_else(|_| file.to_owned());
    !in_pod && has_mode(&path, 0o004) && path.ancestors().skip(1).all(|dir| has_mode(dir, 0o001))
}

/// Reads a file that contains tokens, and warns if other users can read it.
pub fn read_secret(file: &Path) -> Result<String, CliError> {
    let text = stdio::read_text(file)?;
    if !stdio::is_dash(file) && is_world_readable(file) {
        let name = file.display();
        print::warning(&format!(
            "{name}: other users can read this token; run `chmod 600 {name}` and generate a new \
             token"
        ));
    }
    Ok(text)
}

/// Reads the bearer token from the first line of a file.
pub fn read_token(file: &Path) -> Result<String, CliError> {
    match read_secret(file)?.lines().next().unwrap_or_default().trim() {
        "" => Err(format!(
            "{}: the first line does not contain a token",
            stdio::input_name(file)
        )
        .into()),
        token => Ok(token.to_owned()),
    }
}
