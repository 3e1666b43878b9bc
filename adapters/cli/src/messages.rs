//! Formatting of human-readable text: the library's helpers, plus those that only the command
//! needs.

use evenkeel::core::plan::{Class, GroupStatus};
pub use evenkeel_runtime::status_lines::*;
use std::collections::BTreeMap;

/// Returns the number of executors in a group that are not running yet.
pub fn pending(group: &GroupStatus) -> u64 {
    let count = |class| group.by_class.get(&class).copied().unwrap_or(0);
    let pending = [Class::Requested, Class::Created, Class::Pending].map(count);
    pending.iter().sum()
}

/// Formats counts in key order, such as `2 create, 1 list`.
pub fn counts<K: AsRef<str>>(numbers: &BTreeMap<K, u64>) -> String {
    let entries = numbers.iter();
    let parts = entries.map(|(name, number)| format!("{number} {}", name.as_ref()));
    parts.collect::<Vec<_>>().join(", ")
}

/// Maximum number of executor IDs to list in a message.
const MAX_LISTED_IDS: usize = 10;

/// Formats IDs as `1-1, 1-2, 1-3`. A long list is truncated.
pub fn ids(ids: Vec<String>) -> String {
    some(ids.into_iter(), MAX_LISTED_IDS, ", ")
}
