//! Applies bug edits to source text. Matching ignores whitespace, so that it does not depend on
//! formatting.

use crate::bugs::{Bug, Edit};
use std::ops::Range;

/// A text with its whitespace removed, and the original offset of each remaining byte.
struct Dense {
    text: String,
    offsets: Vec<usize>,
}

impl Dense {
    fn of(text: &str) -> Self {
        let mut dense = Self {
            text: String::with_capacity(text.len()),
            offsets: Vec::with_capacity(text.len()),
        };
        for (offset, c) in text.char_indices().filter(|(_, c)| !c.is_whitespace()) {
            dense.text.push(c);
            dense.offsets.extend(offset..offset + c.len_utf8());
        }
        dense
    }

    /// Returns the original range of `whole` without its first `left` and last `right` bytes,
    /// including the adjacent whitespace.
    fn between(&self, whole: Range<usize>, left: usize, right: usize) -> Range<usize> {
        let from = match left {
            0 => self.offsets[whole.start],
            _ => self.offsets[whole.start + left - 1] + 1,
        };
        let to = match right {
            0 => self.offsets[whole.end - 1] + 1,
            _ => self.offsets[whole.end - right],
        };
        from..to.max(from)
    }
}

/// Returns the length in bytes of the common prefix of two texts.
fn common_prefix_len<'a>(
    a: impl Iterator<Item = char> + 'a,
    b: impl Iterator<Item = char> + 'a,
) -> usize {
    let same = a.zip(b).take_while(|(a, b)| a == b);
    same.map(|(c, _)| c.len_utf8()).sum()
}

/// A replacement for a range of the source.
struct Change<'a> {
    range: Range<usize>,
    text: String,
    bug: &'a Bug,
}

/// Returns `source` with the given edits applied.
///
/// # Errors
/// Returns an error message for each edit that cannot be applied: its text is missing or ambiguous,
/// or it overlaps another edit.
pub fn plant(source: &str, edits: &[(&Bug, &Edit)]) -> Result<String, Vec<String>> {
    let dense = Dense::of(source);
    let (mut changes, mut errors) = (Vec::new(), Vec::new());
    for (bug, edit) in edits {
        match change(&dense, bug, edit) {
            Ok(change) => changes.push(change),
            Err(reason) => errors.push(format!(
                "tests/planted/bugs/{}: {}: {} {reason}:\n    {}",
                bug.file,
                bug.name,
                edit.file,
                edit.text.trim().replace('\n', "\n    ")
            )),
        }
    }
    changes.sort_by_key(|change| (change.range.start, change.range.end));
    for pair in changes.windows(2) {
        if pair[1].range.start < pair[0].range.end {
            errors.push(format!(
                "tests/planted/bugs/{}: {} overlaps with {}; shorten the text of one of them",
                pair[1].bug.file, pair[1].bug.name, pair[0].bug.name
            ));
        }
    }
    if !errors.is_empty() {
        return Err(errors);
    }
    let mut planted = String::with_capacity(2 * source.len());
    let mut done = 0;
    for change in changes {
        planted.push_str(&source[done..change.range.start]);
        planted.push_str(&change.text);
        done = change.range.end;
    }
    planted.push_str(&source[done..]);
    Ok(planted)
}

/// Computes the minimal change for an edit, so that several bugs can match the same text.
fn change<'a>(source: &Dense, bug: &'a Bug, edit: &Edit) -> Result<Change<'a>, String> {
    let (old, new) = (Dense::of(&edit.text), Dense::of(&edit.becomes));
    if old.text.is_empty() || old.text == new.text {
        return Err("is not changed by this entry".to_owned());
    }
    let mut found = source.text.match_indices(&old.text);
    let start = match (found.next(), found.count()) {
        (Some((start, _)), 0) => start,
        (Some(_), more) => {
            return Err(format!(
                "contains this text {} times; include more context",
                more + 1
            ));
        }
        (None, _) => return Err("no longer contains this text; update the entry".to_owned()),
    };
    let left = common_prefix_len(old.text.chars(), new.text.chars());
    let right = common_prefix_len(
        old.text[left..].chars().rev(),
        new.text[left..].chars().rev(),
    );
    let text = match new.text.len() {
        0 => "",
        all => &edit.becomes[new.between(0..all, left, right)],
    };
    let mut range = source.between(start..start + old.text.len(), left, right);
    if left + right == old.text.len() {
        // A pure insertion leaves the surrounding whitespace to other edits.
        range.end = range.start;
    }
    let on = format!("::evenkeel_planted::switch::is_on({})", bug.number);
    Ok(Change {
        range,
        text: text.replace("PLANTED", &on),
        bug,
    })
}
