//! The targets that one driver passes to the next through an annotation on the fleet's Lease
//! (LIVE-2).

use evenkeel_core::Group;
use evenkeel_port::{Lease, LeaseSpec};
use jiff::Timestamp;
use serde::{Deserialize, Serialize, Serializer};
use std::collections::BTreeMap;

/// The Lease annotation that stores the targets.
const TARGETS_ANNOTATION: &str = "evenkeel.dev/targets";

/// Maximum number of groups in the annotation. An entry has at most 175 bytes, so the annotation
/// takes at most a third of the 256 KiB that the API server allows per object.
const MAX_GROUPS: usize = 500;

/// The targets of a fleet's groups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SavedTargets {
    /// The UID of the executors' owner, if they have one.
    pub owner: Option<String>,
    pub groups: BTreeMap<Group, SavedTarget>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedTarget {
    pub target: u64,
    /// The target in the driver's fleet file or builder, if that had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configured: Option<u64>,
    /// When the target was set at run time, or `None` if it is still the configured one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_at: Option<Timestamp>,
    /// Whether the group is configured, but was removed at run time. Its target is then 0.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub removed: bool,
}

/// The annotation's value.
#[derive(Serialize, Deserialize)]
struct Stored<G> {
    /// Identifies the acquisition of the Lease under which the targets were written. A driver that
    /// does not save targets leaves the annotation in place, so targets from an earlier acquisition
    /// are stale.
    acquisition: (u32, Option<i64>),
    #[serde(default, skip_serializing_if = "Option::is_none")]
    owner: Option<String>,
    groups: G,
}

/// Serializes the [`MAX_GROUPS`] most important groups.
struct Preferred<'a>(&'a BTreeMap<Group, SavedTarget>);

impl Serialize for Preferred<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let priority = |saved: &SavedTarget| {
            let is_unchanged = saved.target == saved.configured.unwrap_or(0) && !saved.removed;
            2 * usize::from(is_unchanged) + usize::from(saved.configured.is_none())
        };
        let (mut room, mut left) = ([0; 4], MAX_GROUPS);
        self.0.values().for_each(|it| room[priority(it)] += 1);
        for count in &mut room {
            *count = left.min(*count);
            left -= *count;
        }
        serializer.collect_map(self.0.iter().filter(|(_, saved)| {
            let room = &mut room[priority(saved)];
            room.checked_sub(1).map(|less| *room = less).is_some()
        }))
    }
}

/// Returns the incarnation and the acquire time in milliseconds. The incarnation alone is not
/// unique, because it restarts at 1 after the fleet has ended.
fn acquisition_of(spec: &LeaseSpec) -> (u32, Option<i64>) {
    (
        spec.transitions,
        spec.acquired.map(Timestamp::as_millisecond),
    )
}

impl SavedTarget {
    /// Returns whether this target applies to a driver whose own configuration has the target
    /// `configured`. As with a reload, only a target that is present and has changed overrides it.
    pub fn applies_to(&self, configured: Option<u64>) -> bool {
        configured.is_none() || configured == self.configured
    }
}

impl SavedTargets {
    /// Reads the targets of the Lease's current or last holder. Returns `None` if that holder saved
    /// none, or if the annotation is invalid.
    pub fn read(spec: &LeaseSpec) -> Option<Self> {
        let Stored {
            acquisition,
            owner,
            groups,
        } = serde_json::from_str(spec.annotations.get(TARGETS_ANNOTATION)?).ok()?;
        (acquisition == acquisition_of(spec)).then_some(Self { owner, groups })
    }

    /// Writes the targets to `spec`, or removes the annotation if there are none. If there are too
    /// many groups, prefers those that are configured and whose target was changed.
    pub fn write(&self, spec: &mut LeaseSpec) {
        let stored = Stored {
            acquisition: acquisition_of(spec),
            owner: self.owner.clone(),
            groups: Preferred(&self.groups),
        };
        match serde_json::to_string(&stored) {
            Ok(text) if !self.groups.is_empty() => {
                spec.annotations.insert(TARGETS_ANNOTATION.to_owned(), text)
            }
            _ => spec.annotations.remove(TARGETS_ANNOTATION),
        };
    }

    /// Returns whether both have the same targets, regardless of when they were set. An engine may
    /// resend its targets often, and that alone must not cause a write.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        let values = |saved: &SavedTarget| (saved.target, saved.configured, saved.removed);
        let (ours, theirs) = (self.groups.values(), other.groups.values());
        self.owner == other.owner
            && ours.map(values).eq(theirs.map(values))
            && self.groups.keys().eq(other.groups.keys())
    }
}

/// Returns the saved targets that a driver would keep if it acquired `lease`. `configured` returns
/// the target that the driver's own configuration has for a group.
#[must_use]
pub fn kept_targets(
    lease: &Lease,
    configured: impl Fn(&Group) -> Option<u64>,
) -> BTreeMap<Group, u64> {
    let groups = SavedTargets::read(&lease.spec).unwrap_or_default().groups;
    groups
        .into_iter()
        .filter(|(group, saved)| saved.applies_to(configured(group)))
        .map(|(group, saved)| (group, saved.target))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spec() -> LeaseSpec {
        LeaseSpec {
            holder: None,
            transitions: 2,
            duration_s: 15,
            acquired: "2026-12-17T12:00:00.123456789Z".parse().ok(),
            renewed: None,
            annotations: BTreeMap::new(),
        }
    }

    fn saved(target: u64, configured: u64) -> SavedTarget {
        SavedTarget {
            target,
            configured: Some(configured),
            set_at: "2026-12-17T12:01:00.123456789Z".parse().ok(),
            removed: false,
        }
    }

    /// Later versions must read this format.
    #[test]
    fn targets_are_valid_for_one_acquisition() {
        let targets = SavedTargets {
            owner: Some("0b1c".to_owned()),
            groups: [("a".into(), saved(20, 3))].into(),
        };
        let mut spec = spec();
        targets.write(&mut spec);
        assert_eq!(
            spec.annotations[TARGETS_ANNOTATION],
            r#"{"acquisition":[2,1797508800123],"owner":"0b1c","groups":{"a":{"target":20,"configured":3,"set_at":"2026-12-17T12:01:00.123456789Z"}}}"#
        );
        // Kubernetes stores microseconds.
        spec.acquired = "2026-12-17T12:00:00.123456Z".parse().ok();
        assert_eq!(SavedTargets::read(&spec), Some(targets));
        let next_holder = LeaseSpec {
            transitions: 3,
            ..spec.clone()
        };
        let later_fleet = LeaseSpec {
            acquired: "2026-12-18T12:00:00Z".parse().ok(),
            ..spec.clone()
        };
        assert_eq!(SavedTargets::read(&next_holder), None);
        assert_eq!(SavedTargets::read(&later_fleet), None);
        spec.annotations
            .insert(TARGETS_ANNOTATION.to_owned(), "{".to_owned());
        assert_eq!(SavedTargets::read(&spec), None);
        SavedTargets::default().write(&mut spec);
        assert_eq!(spec.annotations, BTreeMap::new());
    }

    #[test]
    fn changed_targets_are_kept_when_there_are_too_many_groups() {
        let name = |n: u64| Group::from(format!("{n:063}"));
        let groups = (0..2000).map(|n| (name(n), saved((1 << 30) - n / 1900, 1 << 30)));
        let mut spec = spec();
        SavedTargets {
            owner: None,
            groups: groups.collect(),
        }
        .write(&mut spec);
        assert!(spec.annotations[TARGETS_ANNOTATION].len() < (256 << 10) / 3);
        let read = SavedTargets::read(&spec).expect("annotation is valid");
        assert!((1900..2000).all(|n| read.groups.contains_key(&name(n))));
    }
}
