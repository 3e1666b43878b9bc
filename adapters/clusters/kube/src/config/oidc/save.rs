//! Saves new tokens in the kubeconfig, and leaves the rest of its text unchanged.

use super::{ID_TOKEN, REFRESH_TOKEN};
use crate::config::{document, file, source::ConfigSource};
use std::{
    fs::{self, File},
    io,
    path::Path,
};

/// Replaces the tokens of the user that was last read from `source`.
pub fn tokens(
    source: &ConfigSource,
    refresh_token: &str,
    id_token: Option<&str>,
) -> io::Result<()> {
    let location = source.user_location();
    let (user, path) = location.ok_or_else(|| io::Error::other("the user has been removed"))?;
    // kubectl creates the same file while it writes.
    let mut lock = path.as_os_str().to_owned();
    lock.push(".lock");
    File::create_new(&lock)
        .map_err(|error| io::Error::other(format!("cannot create {}: {error}", lock.display())))?;
    let result = fs::read_to_string(path).and_then(|text| {
        let text = replace(&text, user, REFRESH_TOKEN, refresh_token)
            .ok_or_else(|| io::Error::other("the token cannot be replaced in the file's text"))?;
        let with_both = id_token.and_then(|token| replace(&text, user, ID_TOKEN, token));
        // Writing in place keeps the file's mode, owner and links.
        fs::write(path, with_both.unwrap_or(text))
    });
    result.and(fs::remove_file(lock))
}

/// Sets an existing setting of the user's auth provider. The old value may occur several times in
/// `text`, so the parser confirms which occurrence is the right one.
fn replace(text: &str, user: &str, setting: &str, new: &str) -> Option<String> {
    let read = |text: &str| {
        let documents = document::parse(text, Path::new("")).ok()?;
        let user = documents
            .iter()
            .find_map(|it| file::find_user(it, user).ok())?;
        user.auth_provider?.config.remove(setting)
    };
    let old = read(text)?;
    text.match_indices(&old)
        .map(|(start, _)| [&text[..start], new, &text[start + old.len()..]].concat())
        .find(|edited| read(edited).as_deref() == Some(new))
}
