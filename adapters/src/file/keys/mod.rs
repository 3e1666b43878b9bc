//! The keys of a fleet file as a table: what each means, what it takes, and what holds where it is not given.
//!
//! `evenkeel config` and docs/config.md are made from it. Most keys are in it by the struct that reads them. Tests hold the others
//! against their types: each key that they take is in it and no other, and each default in it is the one in force.
//!
//! Programs know the keys by the names that they had first, which the table has. People are shown those of now.

mod define;
mod foreign;
mod renamed;
mod show;
mod skeleton;
mod table;
#[cfg(test)]
mod tests;

pub(super) use define::{Row, keys};
pub(super) use foreign::foreign_key_hint;
pub(super) use renamed::{current_name, old_name, with_names_as_written};
pub use show::{json, markdown, text};
pub use skeleton::skeleton;

/// What stands for a group's name in the paths of keys.
pub const NAME: &str = "NAME";

/// A key of a fleet file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Key {
    /// The way to it, as `config.max_pending` or `groups.NAME.roll.every`, in the names that keys had first: see
    /// [`Key::standard_path`].
    pub path: &'static str,
    /// The rule that it is a knob of, as `GROW-2`; empty where no rule decides by it.
    pub rule: &'static str,
    /// What it takes, with its unit.
    pub takes: &'static str,
    /// What holds where it is not given.
    pub default: Default,
    /// A value of it, as it may be written; empty for a map whose keys are in the table too.
    pub example: &'static str,
    /// What it means, in a line.
    pub meaning: &'static str,
}

/// What holds where a key is not given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Default {
    /// It must be given.
    Required,
    /// As if this were written.
    Value(&'static str),
    /// As if this were written, where another key asks for it at all.
    Implied(&'static str),
    /// No single value, but this, in words.
    Words(&'static str),
    /// The defaults of the keys below it.
    Below,
}

impl Key {
    /// Its last word, as it may be written in the file.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.path.rsplit('.').next().unwrap_or(self.path)
    }

    /// The path of the map that it is in; empty for the file itself.
    #[must_use]
    pub fn parent(&self) -> &'static str {
        self.path.rsplit_once('.').map_or("", |(parent, _)| parent)
    }

    /// Its path in the names that a file is best written with; the same where it has had one name only.
    #[must_use]
    pub fn standard_path(&self) -> String {
        renamed::standard_path(self.path)
    }

    /// Its default in words: as it is written, or what holds.
    #[must_use]
    pub fn default_text(&self) -> &'static str {
        match self.default {
            Default::Required => "must be given",
            Default::Value(text) | Default::Implied(text) | Default::Words(text) => text,
            Default::Below => "those of its keys",
        }
    }
}

/// All keys, in the order in which a file is best read.
pub fn all() -> impl Iterator<Item = &'static Key> {
    table::KEYS.iter()
}

/// The keys that `name` means, with those below them: a whole path, or its end where that says enough. A group's own
/// name may stand for NAME, and its path may have the older names or those of now.
#[must_use]
pub fn find(name: &str) -> Vec<&'static Key> {
    let query: Vec<&str> = name.split('.').collect();
    let is_match = |key: &Key| {
        let standard = key.standard_path();
        [key.path, &standard].into_iter().any(|path| {
            let path: Vec<&str> = path.split('.').collect();
            let offset = path.len().checked_sub(query.len());
            offset.is_some_and(|offset| {
                let mut pairs = path[offset..].iter().zip(&query);
                pairs.all(|(step, candidate)| step == candidate || offset == 0 && *step == NAME)
            })
        })
    };
    let matched: Vec<&Key> = all().filter(|key| is_match(key)).collect();
    let is_within = |key: &Key, ancestor: &Key| {
        key.path
            .strip_prefix(ancestor.path)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    all()
        .filter(|key| matched.iter().any(|ancestor| is_within(key, ancestor)))
        .collect()
}

/// The keys whose names are most like `name`, the likest first: at most three.
#[must_use]
pub fn nearest(name: &str) -> Vec<&'static Key> {
    let last = |path: &str| {
        path.rsplit('.')
            .next()
            .unwrap_or(path)
            .to_lowercase()
            .replace('-', "_")
    };
    let query = last(name);
    let distance_to = |candidate: String| {
        let distance = strsim::damerau_levenshtein(&query, &candidate);
        let is_substring = query.len() > 3
            && (candidate.contains(&query) || query.contains(&candidate) && candidate.len() > 3);
        if is_substring {
            distance.min(1)
        } else {
            distance
        }
    };
    let key_distance =
        |key: &Key| distance_to(last(key.path)).min(distance_to(last(&key.standard_path())));
    let max_distance = (query.len() / 2).max(1);
    let mut candidates: Vec<_> = all()
        .map(|key| (key_distance(key), key))
        .filter(|(distance, _)| *distance <= max_distance)
        .collect();
    candidates.sort_by_key(|(distance, _)| *distance);
    candidates.into_iter().take(3).map(|(_, key)| key).collect()
}
