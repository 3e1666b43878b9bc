//! Completion in bash: it splits words at = and :, and here they are made whole again.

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

/// Where the library's script puts in the word at the cursor, as far as that is before it.
const ORIGINAL_LINE: &str = r#"words[COMP_CWORD]="$2""#;
/// The same, and an = or : there is kept: `small=` would look like `small `.
const PATCHED_LINE: &str =
    r#"[[ "${COMP_WORDS[COMP_CWORD]}" == [=:]* ]] || words[COMP_CWORD]="$2""#;

/// The library's, for whole words.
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
        // Where options alone are left, bash would write the -- that they have in common.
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

/// The words as they are typed, and the part of the last one that bash leaves as it is.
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

/// Whether bash has split a word there.
fn is_separator(part: &OsStr) -> bool {
    let part = part.as_encoded_bytes();
    !part.is_empty() && part.iter().all(|byte| b"=:".contains(byte))
}
