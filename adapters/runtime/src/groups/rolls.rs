//! Tracks manually triggered rollouts (ROLL).
//!
//! A rollout adds a marker to a group's templates, which changes their hashes. The desired state
//! stores the templates without the marker, so submitting the same template again changes nothing.
//! Rollouts are saved in the fleet's Lease. The next controller therefore treats executors that
//! were already replaced as up to date, and replaces the rest.

use evenkeel_core::{
    Group,
    config::GroupConfig,
    input::{DesiredChange, DesiredGroup},
    observed::Listing,
};
use evenkeel_port::{Lease, template::Template};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The Lease annotation that stores the rollouts.
const ROLLS_ANNOTATION: &str = "evenkeel.dev/rolls";

/// Maximum size of the annotation, which shares the Lease with the checkpoint. The oldest rollouts
/// are dropped to fit.
const MAX_ANNOTATION_BYTES: usize = 32 << 10;

/// The latest rollout of each group in the desired state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rolls(BTreeMap<Group, Roll>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Roll {
    /// When the rollout began. The timestamp is also the marker on its pods.
    at: Timestamp,
    /// Maps the hash of each original template to the hash of that template with the marker added.
    templates: BTreeMap<u64, u64>,
}

/// Rewrites the template hashes in `listing` to hide the rollouts recorded in `lease` (ROLL), for
/// callers that know only the groups' original templates. An executor that was already replaced
/// gets its group's original hash, and one that still awaits replacement gets a different hash.
#[must_use]
pub fn as_said(lease: &Lease, mut listing: Listing) -> Listing {
    let rolls = Rolls::from_lease(lease);
    for labels in listing.pods.iter_mut().map(|pod| &mut pod.labels) {
        let roll = labels.group.as_ref().and_then(|group| rolls.0.get(group));
        let pairs = roll.into_iter().flat_map(|roll| &roll.templates);
        let mut both_ways =
            pairs.flat_map(|(original, rolled)| [(original, rolled), (rolled, original)]);
        let other = both_ways.find(|(hash, _)| labels.template == Some(**hash));
        labels.template = other.map(|(_, other)| *other).or(labels.template);
    }
    listing
}

impl Rolls {
    /// Reads the rollouts from the Lease. Returns an empty set if the annotation is missing or
    /// invalid.
    pub fn from_lease(lease: &Lease) -> Self {
        let text = lease.spec.annotations.get(ROLLS_ANNOTATION);
        let rolls = text.and_then(|text| serde_json::from_str(text).ok());
        rolls.unwrap_or_default()
    }

    pub fn write(&self, annotations: &mut BTreeMap<String, String>) {
        let mut rolls = self.clone();
        annotations.remove(ROLLS_ANNOTATION);
        while let Some(oldest) = rolls.0.iter().min_by_key(|(_, roll)| roll.at) {
            let oldest = oldest.0.clone();
            if let Ok(text) = serde_json::to_string(&rolls)
                && text.len() <= MAX_ANNOTATION_BYTES
            {
                annotations.insert(ROLLS_ANNOTATION.to_owned(), text);
                return;
            }
            rolls.0.remove(&oldest);
        }
    }

    /// Starts a rollout of `group`. `templates` must include its primary template and all its
    /// fallbacks.
    pub fn begin<'a>(
        &mut self,
        group: Group,
        now: Timestamp,
        templates: impl IntoIterator<Item = &'a Template>,
    ) {
        // The marker must differ from the previous one even if the clock has not advanced.
        let tick = SignedDuration::from_nanos(1);
        let earliest = self
            .0
            .get(&group)
            .and_then(|roll| roll.at.checked_add(tick).ok());
        let at = earliest.map_or(now, |earliest| earliest.max(now));
        let marker = at.to_string();
        let templates = templates.into_iter();
        let templates = templates.map(|original| {
            (
                original.hash(),
                original.with_rollout_marker(&marker).hash(),
            )
        });
        let templates = templates.collect();
        self.0.insert(group, Roll { at, templates });
    }

    /// Merges newer rollouts started by another controller, ignoring groups that are not in
    /// `groups`. Returns the updated groups.
    pub fn merge_newer(
        &mut self,
        others: Self,
        groups: &BTreeMap<Group, DesiredGroup>,
    ) -> Vec<Group> {
        let mut updated = Vec::new();
        for (group, roll) in others.0 {
            let known = self.0.get(&group);
            if groups.contains_key(&group) && known.is_none_or(|known| known.at < roll.at) {
                updated.push(group.clone());
                self.0.insert(group, roll);
            }
        }
        updated
    }

    /// Drops the rollout of a group that is no longer in the desired state.
    pub fn remove_group(&mut self, group: &Group) {
        self.0.remove(group);
    }

    /// Returns `original` with the marker added if it is part of the group's rollout, otherwise
    /// unchanged.
    pub fn rolled_template(&self, group: &Group, original: Template) -> Template {
        match self.0.get(group) {
            Some(roll) if roll.templates.contains_key(&original.hash()) => {
                original.with_rollout_marker(&roll.at.to_string())
            }
            _ => original,
        }
    }

    fn rolled_hash(&self, group: &Group, original: u64) -> u64 {
        let rolled = self
            .0
            .get(group)
            .and_then(|roll| roll.templates.get(&original));
        rolled.copied().unwrap_or(original)
    }

    /// Replaces the original template hashes in `change` with their rolled hashes.
    pub fn apply_to_change(&self, mut change: DesiredChange) -> DesiredChange {
        let whole = change.whole.iter_mut().flatten();
        for (group, desired_group) in whole.chain(&mut change.groups) {
            desired_group.template = self.rolled_hash(group, desired_group.template);
        }
        change
    }

    /// Replaces the original hashes of the fallbacks in `config` with their rolled hashes (NEXT).
    pub fn apply_to_config(&self, group: &Group, mut config: GroupConfig) -> GroupConfig {
        for fallback in &mut config.fallbacks {
            fallback.template = self.rolled_hash(group, fallback.template);
        }
        config
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_port::template::PodTemplate;
    use serde_json::json;

    #[test]
    fn oldest_rollouts_are_dropped_to_fit_the_annotation() {
        let spec = json!({"spec": {"containers": [{"name": "a", "image": "i"}]}});
        let template = Template::from(PodTemplate::from_value(spec).expect("template is valid"));
        let name = |n: u32| Group::from(format!("{n:063}"));
        let mut rolls = Rolls::default();
        for n in (0..600).rev() {
            rolls.begin(name(n), Timestamp::now(), [&template]);
        }
        let mut annotations = BTreeMap::new();
        rolls.write(&mut annotations);
        let text = &annotations[ROLLS_ANNOTATION];
        assert!((MAX_ANNOTATION_BYTES / 2..=MAX_ANNOTATION_BYTES).contains(&text.len()));
        let written: Rolls = serde_json::from_str(text).expect("annotation is valid JSON");
        assert_eq!(written.0.get(&name(0)), rolls.0.get(&name(0)));
        assert_eq!(written.0.get(&name(599)), None);
        Rolls::default().write(&mut annotations);
        assert_eq!(annotations, BTreeMap::new());
    }
}
