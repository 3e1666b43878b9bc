//! Reads the control API's bearer token from a file.

use crate::{exit::CliError, print, stdio};
use std::{
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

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
    match first_line(&read_secret(file)?) {
        "" => Err(format!(
            "{}: the first line does not contain a token",
            stdio::input_name(file)
        )
        .into()),
        token => Ok(token.to_owned()),
    }
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default().trim()
}

/// A client's token. Its file is read again for each request, because Kubernetes replaces service
/// account tokens before they expire.
pub struct Token {
    file: Option<PathBuf>,
    initial: String,
}

impl Token {
    pub fn read(file: &Path) -> Result<Self, CliError> {
        let (file, initial) = (Some(file.to_owned()), read_token(file)?);
        Ok(Self { file, initial })
    }

    /// Returns a token that has no file, and never changes.
    pub fn fixed(token: String) -> Self {
        Self {
            file: None,
            initial: token,
        }
    }

    /// Returns the token that the file has now, or the initial one if it has none.
    pub fn current(&self) -> String {
        // A pipe can be read only once.
        let file = self.file.as_deref().filter(|file| file.is_file());
        let text = file.map(stdio::read_text);
        let text = text.and_then(Result::ok).unwrap_or_default();
        match first_line(&text) {
            "" => self.initial.clone(),
            token => token.to_owned(),
        }
    }
}
