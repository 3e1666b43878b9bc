//! The control API's token, in a file.

use crate::{exit::CliError, print};
use std::{os::unix::fs::PermissionsExt, path::Path};

/// Whether other accounts of this machine can read that file. In a pod there are none.
fn is_world_readable(file: &Path) -> bool {
    let has_mode = |path: &Path, bits: u32| {
        let metadata = path.metadata();
        metadata.is_ok_and(|metadata| metadata.permissions().mode() & bits != 0)
    };
    let in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    let path = file.canonicalize().unwrap_or_else(|_| file.to_owned());
    !in_pod && has_mode(&path, 0o004) && path.ancestors().skip(1).all(|dir| has_mode(dir, 0o001))
}

/// The text of a file that has tokens.
pub fn read_secret(file: &Path) -> Result<String, CliError> {
    let text = evenkeel::file::text(file)?;
    if is_world_readable(file) {
        let name = file.display();
        print::warning(&format!(
            "{name}: other accounts can read this token; chmod 600 {name}, and make a new one"
        ));
    }
    Ok(text)
}

/// The bearer token in that file: its first line.
pub fn read_token(file: &Path) -> Result<String, CliError> {
    match read_secret(file)?.lines().next().unwrap_or_default().trim() {
        "" => Err(format!("{}: there is no token in its first line", file.display()).into()),
        token => Ok(token.to_owned()),
    }
}
