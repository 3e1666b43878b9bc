//! SERVICE: decides how long the operator remembers what it knows about a template.
//!
//! A delayed create can take effect after the template's last pod has gone. That ghost must be probed
//! and drained like the template's other workers.

use crate::types::{Span, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Far longer than an API server works on a request, which is 60 seconds by default.
pub const RETENTION: Span = Span::seconds(600);

/// The templates that are in use, or were until recently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecentTemplates {
    /// When each template was first seen to be unused.
    unused_since: BTreeMap<u64, Option<Time>>,
}

impl RecentTemplates {
    /// Continues with the `stored` templates, which count as used until the first update.
    pub fn new(stored: impl IntoIterator<Item = u64>) -> Self {
        Self {
            unused_since: stored.into_iter().map(|hash| (hash, None)).collect(),
        }
    }

    /// Returns whether the last update has kept this template.
    #[must_use]
    pub fn contains(&self, template: u64) -> bool {
        self.unused_since.contains_key(&template)
    }

    /// Returns the hashes of the templates to remember, which include those `in_use`.
    pub fn update(&mut self, now: Time, in_use: impl IntoIterator<Item = u64>) -> BTreeSet<u64> {
        let in_use: BTreeSet<u64> = in_use.into_iter().collect();
        self.unused_since.retain(|hash, since| {
            !in_use.contains(hash) && now < since.get_or_insert(now).after(RETENTION)
        });
        self.unused_since
            .extend(in_use.into_iter().map(|hash| (hash, None)));
        self.unused_since.keys().copied().collect()
    }
}
