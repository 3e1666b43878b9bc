//! Bash completion. Bash splits words at `=` and `:`, so this module joins them again.

use clap::Command;
use clap_complete::{
    engine,
    env::{self, EnvCompleter},
};
use std::{
    env::var,
    ffi::{OsStr, OsString},
    io::{self, Write},
    path::Path,
};

/// The line of `clap_complete`'s script that replaces the current word with its part before the
/// cursor.
const ORIGINAL_LINE: &str = r#"words[COMP_CWORD]="$2""#;
/// The replacement for that line. It keeps a `=` or `:` at the cursor, because `small=` would
/// otherwise look like `small `.
const PATCHED_LINE: &str =
    r#"[[ "${COMP_WORDS[COMP_CWORD]}" == [=:]* ]] || words[COMP_CWORD]="$2""#;

/// Wraps `clap_complete`'s Bash completer so that it sees unsplit words.
pub struct Bash;

impl EnvCompleter for Bash {
    fn name(&self) -> &'static str {
        env::Bash.name()
    }

    fn is(&self, name: &str) -> bool {
        env::Bash.is(name)
    }

    fn write_registration(
        &self,
        var: &str,
        name: &str,
        bin: &str,
        completer: &str,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let mut script = Vec::new();
        env::Bash.write_registration(var, name, bin, completer, &mut script)?;
        let script = String::from_utf8_lossy(&script).replace(ORIGINAL_LINE, PATCHED_LINE);
        out.write_all(script.as_bytes())
    }

    fn write_complete(
        &self,
        command: &mut Command,
        mut words: Vec<OsString>,
        dir: Option<&Path>,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let index = var("_CLAP_COMPLETE_INDEX").ok();
        let index: usize = index
            .and_then(|index| index.parse().ok())
            .unwrap_or_default();
        words.truncate(index.saturating_add(1));
        let (words, prefix) = rejoin_words(words);
        let last = words.len().saturating_sub(1);
        // Offer options only once a word is started. If only options remained, Bash would insert
        // their common prefix `--`.
        let is_started = words.last().is_some_and(|word| !word.is_empty());
        let candidates = engine::complete(command, words, last, dir)?;
        let candidates = candidates
            .iter()
            .map(|candidate| candidate.get_value().to_string_lossy());
        let candidates = candidates.filter(|candidate| is_started || !candidate.starts_with('-'));
        let prefix = prefix.to_string_lossy();
        let suffixes = candidates.map(|candidate| {
            candidate
                .strip_prefix(&*prefix)
                .unwrap_or(&candidate)
                .to_owned()
        });
        let suffixes: Vec<String> = suffixes.filter(|suffix| !suffix.is_empty()).collect();
        let separator = var("_CLAP_IFS").unwrap_or_else(|_| "\n".to_owned());
        out.write_all(suffixes.join(&separator).as_bytes())
    }
}

/// Joins the words that Bash split at `=` and `:`. Also returns the prefix of the last word that
/// Bash will not replace.
pub fn rejoin_words(parts: impl IntoIterator<Item = OsString>) -> (Vec<OsString>, OsString) {
    let (mut words, mut prefix) = (Vec::<OsString>::new(), OsString::new());
    let mut follows_separator = false;
    for part in parts {
        let at_separator = is_separator(&part);
        match words.last_mut() {
            Some(word) if at_separator || follows_separator => {
                prefix.clone_from(word);
                word.push(&part);
                if at_separator {
                    prefix.clone_from(word);
                }
            }
            _ => {
                prefix.clear();
                words.push(part);
            }
        }
        follows_separator = at_separator;
    }
    (words, prefix)
}

/// Returns whether the part is a separator at which Bash split a word.
fn is_separator(part: &OsStr) -> bool {
    let part = part.as_encoded_bytes();
    !part.is_empty() && part.iter().all(|byte| b"=:".contains(byte))
}
