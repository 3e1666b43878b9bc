//! The [`Checkpoint`] that one controller passes to the next through an annotation on the
//! fleet's Lease (LIVE-2).

use evenkeel_core::{display::excerpt, input::Checkpoint};
use evenkeel_port::Lease;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The Lease annotation that stores the checkpoint.
const MEMORY_ANNOTATION: &str = "evenkeel.dev/memory";

/// Maximum size of the annotation. The API server allows 256 KiB of annotations per object, and
/// other clients may use some of that.
const MAX_ANNOTATION_BYTES: usize = 64 << 10;

/// Maximum number of characters that are saved of a failure's message.
const MAX_MESSAGE_CHARS: usize = 500;

/// Returns the checkpoint that the fleet's previous controller saved in `lease` (LIVE-2).
#[must_use]
pub fn memory_of(lease: &Lease) -> Checkpoint {
    restore_checkpoint(&lease.spec.annotations, Timestamp::now())
}

/// The serialized checkpoint. It includes a timestamp so that the reader can advance the ages in
/// it.
#[derive(Serialize, Deserialize)]
struct StoredCheckpoint {
    format: u32,
    /// When the checkpoint was written, by the writer's wall clock.
    at: Timestamp,
    #[serde(flatten)]
    memory: Checkpoint,
}

/// Writes the checkpoint to `annotations`, trimmed to fit. Removes the annotation if the checkpoint
/// is empty.
pub(crate) fn save_checkpoint(
    annotations: &mut BTreeMap<String, String>,
    memory: &Checkpoint,
    wall: Timestamp,
) {
    if *memory == Checkpoint::default() {
        annotations.remove(MEMORY_ANNOTATION);
        return;
    }
    let mut stored = StoredCheckpoint {
        format: 1,
        at: wall,
        memory: memory.clone(),
    };
    for failure in &mut stored.memory.causes {
        let shorten = |text: &str| excerpt(&failure.cause, text, MAX_MESSAGE_CHARS).into();
        failure.message = failure.message.as_deref().map(shorten);
    }
    while let Ok(text) = serde_json::to_string(&stored) {
        if text.len() <= MAX_ANNOTATION_BYTES {
            annotations.insert(MEMORY_ANNOTATION.to_owned(), text);
            return;
        }
        halve(&mut stored.memory);
    }
}

/// Shrinks the checkpoint. It first drops the causes after the first, which no decision needs, and
/// then the older half of the failures. If there are no failures, it drops half of the removals, of the
/// backoffs and of the per-group state instead.
fn halve(memory: &mut Checkpoint) {
    if memory.causes.len() > 1 {
        return memory.causes.truncate(memory.causes.len() / 2);
    }
    let lists = [&mut memory.failures, &mut memory.startup_failures];
    if lists.iter().all(|list| list.is_empty()) {
        (memory.asleep, memory.causes) = (None, Vec::new());
        let half = memory.removals.len() / 2;
        let kept = std::mem::take(&mut memory.removals).into_iter();
        memory.removals = kept.take(half).collect();
        let half = memory.backoffs.len() / 2;
        let kept = std::mem::take(&mut memory.backoffs).into_iter();
        memory.backoffs = kept.take(half).collect();
        let half = memory.groups.len() / 2;
        let mut all = std::mem::take(&mut memory.groups).into_iter();
        memory.groups = all.by_ref().take(half).collect();
        // Keep the usage of the dropped groups in the total.
        all.for_each(|(_, group)| memory.past.add(group.usage));
    }
    for list in lists {
        let mut ages: Vec<u64> = list.iter().map(|(_, age)| *age).collect();
        ages.sort_unstable();
        ages.truncate(ages.len() / 2);
        let oldest = ages.last().copied();
        let mut ties_to_keep = ages.iter().filter(|age| Some(**age) == oldest).count();
        list.retain(|(_, age)| {
            let is_kept_tie = Some(*age) == oldest && ties_to_keep > 0;
            ties_to_keep -= usize::from(is_kept_tie);
            is_kept_tie || Some(*age) < oldest
        });
    }
}

/// Reads the checkpoint from `annotations`, with its ages advanced to `wall`.
pub(crate) fn restore_checkpoint(
    annotations: &BTreeMap<String, String>,
    wall: Timestamp,
) -> Checkpoint {
    let stored = annotations.get(MEMORY_ANNOTATION);
    let memory = stored.and_then(|text| parse(text, wall));
    memory.unwrap_or_default()
}

/// Parses a checkpoint. Returns `None` if it is invalid, because a checkpoint is only a hint and
/// the controller works without one.
fn parse(text: &str, wall: Timestamp) -> Option<Checkpoint> {
    let stored: StoredCheckpoint = serde_json::from_str(text).ok()?;
    if stored.format != 1 {
        return None;
    }
    let elapsed_ms = u64::try_from(wall.as_millisecond() - stored.at.as_millisecond()).unwrap_or(0);
    let mut memory = stored.memory;
    let failures = memory.failures.iter_mut();
    for (_, age) in failures.chain(&mut memory.startup_failures) {
        *age = age.saturating_add(elapsed_ms);
    }
    for backoff in memory.backoffs.values_mut() {
        backoff.since = backoff.since.saturating_add(elapsed_ms);
    }
    if let Some(age) = &mut memory.counted {
        *age = age.saturating_add(elapsed_ms);
    }
    for group in memory.groups.values_mut() {
        group.rests = group.rests.saturating_sub(elapsed_ms);
    }
    Some(memory)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use evenkeel_core::{
        ExecutorId, Group,
        input::{BackoffCheckpoint, Grant, GroupCheckpoint, Usage},
    };

    fn wall(seconds: i64) -> Timestamp {
        Timestamp::from_second(1_900_000_000 + seconds).expect("timestamp is valid")
    }

    pub fn backoff(since: u64) -> BackoffCheckpoint {
        BackoffCheckpoint {
            since,
            probes: 2,
            probe: Some(ExecutorId::new(1, 7)),
        }
    }

    pub fn group_with_grant(template: u64) -> GroupCheckpoint {
        GroupCheckpoint {
            template,
            grant: Grant {
                memory: Some(3 << 30),
                disk: Some(150),
            },
            ..GroupCheckpoint::default()
        }
    }

    /// The format is compatible in both directions: this version reads an earlier version's
    /// checkpoint, and a downgrade can read this one's.
    #[test]
    fn checkpoint_without_groups_keeps_the_old_format() {
        let memory = Checkpoint {
            halted: true,
            ..Checkpoint::default()
        };
        let mut annotations = BTreeMap::new();
        save_checkpoint(&mut annotations, &memory, wall(0));
        let text = r#"{"format":1,"at":"2030-03-17T17:46:40Z","failures":[],"halted":true,"startup_failures":[],"backoffs":{}}"#;
        assert_eq!(annotations[MEMORY_ANNOTATION], text);
        assert_eq!(parse(text, wall(0)), Some(memory));
    }

    #[test]
    fn checkpoint_is_trimmed_to_fit_the_annotation() {
        let name = |n: u64| Group::from(format!("{n:063}"));
        let failure_list = |n: u64| (0..n).map(|age| (name(age % 3), 10_000 - age)).collect();
        let failures = Checkpoint {
            failures: failure_list(2000),
            startup_failures: failure_list(10_000),
            halted: true,
            ..Checkpoint::default()
        };
        let backoffs = Checkpoint {
            backoffs: (0..3000).map(|n| (name(n), backoff(n))).collect(),
            ..Checkpoint::default()
        };
        let costly = |n| GroupCheckpoint {
            usage: Usage { used: n, cost: 1 },
            ..group_with_grant(n)
        };
        let groups = Checkpoint {
            groups: (0..3000).map(|n| (name(n), costly(n))).collect(),
            ..Checkpoint::default()
        };
        let all = [
            (&failures, "failures"),
            (&backoffs, "backoffs"),
            (&groups, "groups"),
        ];
        for (memory, case) in all {
            let mut annotations = BTreeMap::new();
            save_checkpoint(&mut annotations, memory, wall(0));
            let text = &annotations[MEMORY_ANNOTATION];
            assert!(
                (MAX_ANNOTATION_BYTES / 4..=MAX_ANNOTATION_BYTES).contains(&text.len()),
                "{case}"
            );
            let restored = parse(text, wall(0)).expect("checkpoint parses");
            assert_eq!(restored.halted, memory.halted);
            let total_usage = |memory: &Checkpoint| {
                let mut all = memory.past;
                let groups = memory.groups.values();
                groups.for_each(|group| all.add(group.usage));
                all
            };
            assert_eq!(
                total_usage(&restored),
                total_usage(memory),
                "total usage is preserved"
            );
            let newest = |memory: &Checkpoint| memory.startup_failures.last().cloned();
            assert_eq!(
                newest(&restored),
                newest(memory),
                "the oldest failures are dropped"
            );
        }
    }

    #[test]
    fn unknown_format_is_ignored() {
        assert_eq!(parse("{}", wall(0)), None);
        let newer = r#"{"format":2,"at":"2030-01-01T00:00:00Z","failures":[],"halted":true}"#;
        assert_eq!(parse(newer, wall(0)), None);
    }
}
