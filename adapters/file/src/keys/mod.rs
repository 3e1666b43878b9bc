//! The table of all fleet file keys, with their descriptions, accepted values and defaults.
//!
//! `evenkeel config` and the reference pages are generated from the [`listed`] keys. Most rows come
//! from the structs that deserialize the keys. Tests check the table against those types: it has
//! exactly the keys they accept, with the defaults they apply.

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
pub use show::{json, markdown, simulation_markdown, text};
pub use skeleton::skeleton;

/// The placeholder for a group's name in key paths.
pub const NAME: &str = "NAME";

/// A key of a fleet file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Key {
    /// The key's path, such as `config.max_pending` or `groups.NAME.roll.every`.
    pub path: &'static str,
    /// The rule that the key configures, such as `GROW-2`. Empty if no rule depends on it.
    pub rule: &'static str,
    /// A description of the accepted values, including the unit.
    pub takes: &'static str,
    /// The default that applies if the key is omitted.
    pub default: Default,
    /// An example value in YAML. Empty for a map whose keys have their own rows.
    pub example: &'static str,
    /// A one-line description.
    pub meaning: &'static str,
}

/// The default that applies if a key is omitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Default {
    /// The key is required.
    Required,
    /// The key defaults to this YAML value.
    Value(&'static str),
    /// The key defaults to this YAML value, but only applies if another key enables it.
    Implied(&'static str),
    /// The default is not a single value; the text describes it.
    Words(&'static str),
    /// The key is a map whose own keys have defaults.
    Below,
}

impl Key {
    /// Returns the last segment of the path, which is the key's name in a file.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.path.rsplit('.').next().unwrap_or(self.path)
    }

    /// Returns the path of the enclosing map, or an empty string for a top-level key.
    #[must_use]
    pub fn parent(&self) -> &'static str {
        self.path.rsplit_once('.').map_or("", |(parent, _)| parent)
    }

    /// Returns whether the reference and `evenkeel config` list the key.
    fn is_listed(&self) -> bool {
        !table::UNLISTED.contains(&self.path)
    }

    /// Returns the default as text: either a YAML value or a description.
    #[must_use]
    pub fn default_text(&self) -> &'static str {
        match self.default {
            Default::Required => "must be given",
            Default::Value(text) | Default::Implied(text) | Default::Words(text) => text,
            Default::Below => "those of its keys",
        }
    }
}

/// Returns all keys in documentation order.
pub fn all() -> impl Iterator<Item = &'static Key> {
    table::KEYS.iter()
}

/// Returns the keys that a user has a reason to change, in documentation order.
pub fn listed() -> impl Iterator<Item = &'static Key> {
    all().filter(|key| key.is_listed())
}

/// Returns the keys that match `name`, and the listed keys nested below them. `name` is a full path
/// or its last segments, and may use older key names. In a full path, any group name matches `NAME`.
#[must_use]
pub fn find(name: &str) -> Vec<&'static Key> {
    let query: Vec<&str> = name.split('.').collect();
    let is_match = |key: &Key| {
        let path: Vec<&str> = key.path.split('.').collect();
        let offset = path.len().checked_sub(query.len());
        offset.is_some_and(|offset| {
            path[offset..].iter().zip(&query).all(|(step, candidate)| {
                step == candidate
                    || old_name(step) == Some(candidate)
                    || offset == 0 && *step == NAME
            })
        })
    };
    let matched: Vec<&Key> = all().filter(|key| is_match(key)).collect();
    let is_shown_with = |key: &Key, found: &Key| {
        let rest = key.path.strip_prefix(found.path);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.') && key.is_listed())
    };
    all()
        .filter(|key| matched.iter().any(|found| is_shown_with(key, found)))
        .collect()
}

/// Returns up to three listed keys whose names are most similar to `name`, best match first.
#[must_use]
pub fn nearest(name: &str) -> Vec<&'static Key> {
    let last = |path: &str| {
        path.rsplit('.')
            .next()
            .unwrap_or(path)
            .to_lowercase()
            .replace('-', "_")
    };
    // The distance is slow to compute, and no key is this long.
    let query = String::from_iter(last(name).chars().take(100));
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
    let max_distance = (query.len() / 2).max(1);
    let mut candidates: Vec<_> = listed()
        .map(|key| (distance_to(last(key.path)), key))
        .filter(|(distance, _)| *distance <= max_distance)
        .collect();
    candidates.sort_by_key(|(distance, _)| *distance);
    candidates.into_iter().take(3).map(|(_, key)| key).collect()
}
