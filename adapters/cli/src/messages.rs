//! What the library has in plain words, and what only the command says.

use evenkeel::core::plan::{Class, GroupStatus};
pub use evenkeel::messages::*;
use std::collections::BTreeMap;

/// How many executors of a group are on the way to running.
pub fn pending(group: &GroupStatus) -> u64 {
    let count = |class| group.by_class.get(&class).copied().unwrap_or(0);
    let pending = [Class::Requested, Class::Created, Class::Pending].map(count);
    pending.iter().sum()
}

/// Numbers by name, largest names first in order of name.
pub fn counts<K: AsRef<str>>(numbers: &BTreeMap<K, u64>) -> String {
    let entries = numbers.iter();
    let parts = entries.map(|(name, number)| format!("{number} {}", name.as_ref()));
    parts.collect::<Vec<_>>().join(", ")
}

/// So many executors are named where there may be any number.
const MAX_LISTED_IDS: usize = 10;

/// `1-1, 1-2, 1-3`, or the first of them.
pub fn ids(ids: Vec<String>) -> String {
    some(ids.into_iter(), MAX_LISTED_IDS, ", ")
}

/// `3 executors`.
pub fn executors(count: u64) -> String {
    pluralize(count, "executor")
}

/// `3 groups`.
pub fn pluralize(count: u64, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}
