//! Reads the control API's bearer token from a file.

use crate::{exit::CliError, print, stdio};
use evenkeel_driver::command::{first_line, read_token};
use std::path::{Path, PathBuf};

/// A client's token. Its file is read again for each request, because Kubernetes replaces service
/// account tokens before they expire.
pub struct Token {
    file: Option<PathBuf>,
    initial: String,
}

impl Token {
    pub fn read(file: &Path) -> Result<Self, CliError> {
        let (file, initial) = (Some(file.to_owned()), read_token(file, print::log)?);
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
