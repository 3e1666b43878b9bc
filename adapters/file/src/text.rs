//! Reads the text of a user's file, whose path may contain `~` and variables.

use super::error::{FileError, Position};
use evenkeel_port::util::encoding;
use std::{
    env,
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

/// The size of the largest file. A fleet file with 1,000 complete pod templates has about 5 MiB.
const MAX_FILE_BYTES: u64 = 64 << 20;

/// Reads the file at `path` as text, using [`expand_path`] and [`decoded`].
///
/// # Errors
/// Returns an error if the file does not exist, cannot be read, exceeds 64 MiB, or is not text.
pub fn text(path: &Path) -> Result<String, FileError> {
    let name = path.display().to_string();
    let file_error = |message: &str| FileError::without_field(&name, None, message);
    let path = expand_path(path).map_err(|message| file_error(&message))?;
    let bytes = File::open(path)
        .and_then(read_bounded)
        .map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => file_error("no such file; check the path"),
            io::ErrorKind::IsADirectory => file_error("is a directory; pass the path of a file"),
            _ => file_error(&format!("cannot read the file: {error}")),
        });
    decoded(&bytes?, &name)
}

/// Reads all of `input`, but fails as soon as it exceeds the size limit.
pub(crate) fn read_bounded(input: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if input.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE_BYTES {
        let reason = format!("it exceeds the limit of {} MiB", MAX_FILE_BYTES >> 20);
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, reason));
    }
    Ok(bytes)
}

/// Expands `~`, `$VAR` and `${VAR}` in `path`, which no shell has done if the path was quoted or
/// comes from a file. The path is unchanged if it names a file or directory whose real name
/// contains those characters, or a variable that is not set.
///
/// # Errors
/// Returns an error if the path starts with `$` and names a variable that is not set.
pub fn expand_path(path: &Path) -> Result<PathBuf, String> {
    expand_path_in(Path::new(""), path)
}

/// Like [`expand_path`], but resolves a relative path against `base`.
pub(super) fn expand_path_in(base: &Path, path: &Path) -> Result<PathBuf, String> {
    let is_real_name = |part: &Path| {
        let name = part.to_string_lossy();
        (name.starts_with('~') || name.contains('$')) && base.join(part).exists()
    };
    let Some(text) = path
        .to_str()
        .filter(|_| !path.ancestors().any(is_real_name))
    else {
        return Ok(base.join(path));
    };
    let home = || env::home_dir()?.into_os_string().into_string().ok();
    match shellexpand::full_with_context(text, home, |name| env::var(name).map(Some)) {
        Ok(expanded) => Ok(base.join(&*expanded)),
        Err(error) if text.starts_with(['$', '~']) => {
            Err(format!("${} is not set; use the full path", error.var_name))
        }
        Err(_) => Ok(base.join(path)),
    }
}

/// Decodes the contents of the file `name` from UTF-8, or from UTF-16 with a byte order mark. The
/// returned text uses `\n` line endings.
///
/// # Errors
/// Returns an error with the position of the first byte that is not plain text in these encodings.
pub fn decoded(bytes: &[u8], name: &str) -> Result<String, FileError> {
    let error_at = |line, column, message| {
        FileError::without_field(name, Some(Position { line, column }), message)
    };
    let text = encoding::decode(bytes)
        .map_err(|error| error_at(error.line, error.column, error.message))?;
    match MARKUP.iter().find(|(start, _)| text.starts_with(start)) {
        Some((_, message)) => Err(error_at(1, 1, message)),
        None => Ok(text),
    }
}

const HTML: &str = "the file is an HTML page; download the raw file instead";
/// The start of each markup format that people mistake for plain text, with its error message.
const MARKUP: [(&str, &str); 3] = [
    (
        "{\\rtf",
        "the file is rich text (RTF); save it as plain text",
    ),
    ("<!DOCTYPE", HTML),
    ("<html", HTML),
];

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn invalid_bytes_are_reported_with_file_and_line() {
        let error = decoded(b"a: 1\nb: gr\xfcn\n", "f").expect_err("the bytes are rejected");
        let message = error.to_string();
        assert!(message.starts_with("f:2:6: invalid byte"), "{message}");
    }

    #[test]
    fn paths_expand_tilde_and_variables() {
        let home = PathBuf::from(env::var("HOME").expect("HOME is set"));
        let expand = |path: &str| expand_path(Path::new(path));
        for path in ["~/a.yaml", "$HOME/a.yaml", "${HOME}/a.yaml"] {
            assert_eq!(expand(path), Ok(home.join("a.yaml")), "{path}");
        }
        for path in ["a.yaml", "a$.yaml", "~a/b", "costs-in-$NO.json"] {
            assert_eq!(expand(path), Ok(path.into()));
        }
        let unset = "$NO_SUCH_THING is not set; use the full path".to_owned();
        assert_eq!(expand("$NO_SUCH_THING/new"), Err(unset));
    }

    #[test]
    fn real_names_are_not_expanded() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        for name in ["$HOME", "~", "a$$b"] {
            fs::create_dir(dir.path().join(name)).expect("create the directory");
            let path = Path::new(name).join("new/one");
            let expanded = expand_path_in(dir.path(), &path);
            assert_eq!(expanded, Ok(dir.path().join(path)));
        }
    }
}
