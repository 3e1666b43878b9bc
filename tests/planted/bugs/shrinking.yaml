# Bugs planted in SHRINK: who is let go, when, and how many at once.

one-too-few:
  rule: SHRINK-1
  what: one more is let go than are too many
  found-by: [S4]
  faults: [8, 32]
  edits:
    - file: core/src/reconcile/shrink.rs
      text: |-
        if excess == 0 {
            continue;
      becomes: |-
        if PLANTED && excess > 0 {
            excess += 1;
        }
        if excess == 0 {
            continue;

whatever-it-is-by-now:
  rule: SHRINK-1
  what: a pending victim is deleted though it has got on since it was seen
  found-by: [S4]
  faults: [4, 38]
  edits:
    - file: core/src/reconcile/shrink.rs
      text: (Why::Shrink1, executor.revision())
      becomes: (Why::Shrink1, executor.revision().filter(|_| !PLANTED))

late-protection:
  rule: SHRINK-1
  what: a victim's protection ends before the plan says to look again
  found-by: [scenarios, S12]
  edits:
    - file: core/src/reconcile/shrink.rs
      text: let until = created_at.after(
      becomes: |-
        let created_at = if PLANTED { created_at.next() } else { *created_at };
        let until = created_at.after(

no-victims:
  rule: SHRINK-1
  what: nobody is a victim
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/index.rs
      text: let protected =
      becomes: |-
        if PLANTED {
            return None;
        }
        let protected =

stale-victims:
  rule: SHRINK-1
  what: who is no victim any more stays among the victims
  found-by: [S4]
  faults: [4, 49]
  edits:
    - file: core/src/snapshot/change.rs
      text: let before = self.index_keys(id, executor);
      becomes: |-
        let mut before = self.index_keys(id, executor);
        if PLANTED {
            before.group_keys.victim = None;
        }

idle-always-goes:
  rule: SHRINK-2
  what: who is idle goes, though it is wanted
  found-by: [S4]
  faults: [61]
  edits:
    - file: core/src/reconcile/shrink.rs
      text: |-
        if excess == 0 {
            return;
      becomes: |-
        if excess == 0 && !PLANTED {
            return;

registered-are-victims:
  rule: SHRINK-2
  what: a lowered target takes registered executors too
  found-by: [S4]
  faults: [4, 38]
  edits:
    - file: core/src/snapshot/index.rs
      text: EngineMode::Registering && executor.is_registered();
      becomes: EngineMode::Registering && executor.is_registered() && !PLANTED;

nothing-drained:
  rule: SHRINK-2
  what: nothing is drained
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/desired.rs
      text: |-
        match &executor.lifecycle {
            Lifecycle::Wanted if !executor.needs_drain
      becomes: |-
        match &executor.lifecycle {
            _ if PLANTED => {}
            Lifecycle::Wanted if !executor.needs_drain

drain-not-folded:
  rule: SHRINK-2
  what: that a drain was asked for is not folded in
  found-by: [scenarios, S12]
  edits:
    - file: core/src/snapshot/issued.rs
      text: Notice::Drain { executor, .. } =>
      becomes: |-
        Notice::Drain { .. } if PLANTED => {}
        Notice::Drain { executor, .. } =>

drain-not-awaited:
  rule: SHRINK-2
  what: an executor is deleted as soon as its drain is asked for
  found-by: [S4]
  faults: [38]
  edits:
    - file: core/src/snapshot/issued.rs
      text: if let Lifecycle::Draining { notified_at, .. } = &mut executor.lifecycle {
      becomes: |-
        if PLANTED && let Lifecycle::Draining { why, cause, .. } = executor.lifecycle.clone() {
            executor.lifecycle = Lifecycle::marked_for_deletion(why, cause, true);
        }
        if let Lifecycle::Draining { notified_at, .. } = &mut executor.lifecycle {

never-refused:
  rule: SHRINK-3
  what: who is to be deleted may register
  found-by: [scenarios, S4]
  faults: [5]
  edits:
    - file: core/src/snapshot/desired.rs
      text: |-
        if matches!(executor.lifecycle, Lifecycle::MarkedForDeletion { .. } | Lifecycle::Ended { .. }) {
            force_deletion
      becomes: |-
        if !PLANTED && matches!(executor.lifecycle, Lifecycle::MarkedForDeletion { .. } | Lifecycle::Ended { .. }) {
            force_deletion

pending-kept:
  rule: SHRINK-4
  what: what still pends is not let go
  found-by: [L1]
  faults: [34, 49]
  edits:
    - file: core/src/snapshot/desired.rs
      text: Lifecycle::Wanted if !executor.needs_drain(self.config) =>
      becomes: |-
        Lifecycle::Wanted if PLANTED => {}
        Lifecycle::Wanted if !executor.needs_drain(self.config) =>

group-forgotten:
  rule: SHRINK-4
  what: the executors of a removed group run on
  found-by: [scenarios, S2]
  faults: [41]
  edits:
    - file: core/src/snapshot/desired.rs
      text: None => self.release(id, Why::Shrink4,
      becomes: |-
        None if PLANTED => {}
        None => self.release(id, Why::Shrink4,

all-at-once:
  rule: SHRINK-5
  what: any excess is taken at once, and any listing believed
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/shrink.rs
      text: = config.shrinking.max_deletes else {
      becomes: = config.shrinking.max_deletes.filter(|_| !PLANTED) else {
    - file: core/src/snapshot/list.rs
      text: '>= counting.saturating_mul(u64::from(percent))'
      becomes: '>= counting.saturating_mul(u64::from(percent)) && !PLANTED'
