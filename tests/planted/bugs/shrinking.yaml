# Bugs planted in SHRINK: which executors are removed, when, and how many at once.

one-too-few:
  rule: SHRINK-1
  what: one executor more than the excess is removed
  found-by: [S4]
  faults: [8, 32]
  edits:
    - file: core/src/rules/shrink/plan.rs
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
  what: a pending victim is deleted although it has progressed since it was seen
  found-by: [S4]
  faults: [4, 38]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: (Why::Shrink1, executor.revision())
      becomes: (Why::Shrink1, executor.revision().filter(|_| !PLANTED))

running-before-pending:
  rule: SHRINK-1
  what: without an engine, a running executor is removed in place of a young pending one
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: let protects = self.config.engine
      becomes: let protects = PLANTED || self.config.engine

late-protection:
  rule: SHRINK-1
  what: a victim's protection ends before the plan's next wake-up time
  found-by: [scenarios, S12]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: self.wake_at(created_at.after(
      becomes: |-
        let created_at = if PLANTED { created_at.next() } else { *created_at };
        self.wake_at(created_at.after(

no-victims:
  rule: SHRINK-1
  what: no scale-down victim is ever chosen
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/order.rs
      text: let protected =
      becomes: |-
        if PLANTED {
            return None;
        }
        let protected =

stale-victims:
  rule: SHRINK-1
  what: an executor that no longer qualifies as a victim stays among the victims
  found-by: [S4]
  faults: [4, 49]
  edits:
    - file: core/src/snapshot/change/mod.rs
      text: let before = self.index_keys(id, executor);
      becomes: |-
        let mut before = self.index_keys(id, executor);
        if PLANTED {
            before.group_keys.victim = None;
        }

idle-always-goes:
  rule: SHRINK-2
  what: an idle executor is removed although the target needs it
  found-by: [S4]
  faults: [61]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: (excess, allowed) = (excess - 1, allowed - 1);
      becomes: if !PLANTED { (excess, allowed) = (excess - 1, allowed - 1); }

registered-are-victims:
  rule: SHRINK-2
  what: a lowered target removes registered executors too
  found-by: [S4]
  faults: [4, 38]
  edits:
    - file: core/src/rules/shrink/order.rs
      text: EngineMode::Registering && executor.is_in_use();
      becomes: EngineMode::Registering && executor.is_in_use() && !PLANTED;

nothing-drained:
  rule: SHRINK-2
  what: executors are never drained
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: |-
        match &executor.lifecycle {
            Lifecycle::Wanted if !executor.drains_on_release
      becomes: |-
        match &executor.lifecycle {
            _ if PLANTED => {}
            Lifecycle::Wanted if !executor.drains_on_release

drain-not-folded:
  rule: SHRINK-2
  what: a drain request is not recorded in the state
  found-by: [scenarios, S12]
  edits:
    - file: core/src/snapshot/change/issued.rs
      text: Notice::Drain { executor, .. } =>
      becomes: |-
        Notice::Drain { .. } if PLANTED => {}
        Notice::Drain { executor, .. } =>

drain-not-awaited:
  rule: SHRINK-2
  what: an executor is deleted as soon as its drain is requested
  found-by: [S4]
  faults: [38]
  edits:
    - file: core/src/snapshot/change/issued.rs
      text: if let Lifecycle::Draining { notified_at, .. } = &mut executor.lifecycle {
      becomes: |-
        if PLANTED && let Lifecycle::Draining { rule, cause, .. } = executor.lifecycle.clone() {
            executor.lifecycle = Lifecycle::marked_for_deletion(rule, cause, true);
        }
        if let Lifecycle::Draining { notified_at, .. } = &mut executor.lifecycle {

never-refused:
  rule: SHRINK-3
  what: an executor marked for deletion is allowed to register
  found-by: [scenarios, S4]
  faults: [5]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: if executor.lifecycle.is_deleted() {
      becomes: if !PLANTED && executor.lifecycle.is_deleted() {

pending-kept:
  rule: SHRINK-4
  what: pending executors are never removed
  found-by: [L1]
  faults: [34, 49]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: Lifecycle::Wanted if !executor.drains_on_release(self.config, rule) =>
      becomes: |-
        Lifecycle::Wanted if PLANTED => {}
        Lifecycle::Wanted if !executor.drains_on_release(self.config, rule) =>

group-forgotten:
  rule: SHRINK-4
  what: the executors of a removed group keep running
  found-by: [scenarios, S2]
  faults: [41]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: None => self.release(id, Why::Shrink4,
      becomes: |-
        None if PLANTED => {}
        None => self.release(id, Why::Shrink4,

all-at-once:
  rule: SHRINK-5
  what: all excess is deleted at once, and suspicious listings are applied
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: = config.shrinking.max_deletes else {
      becomes: = config.shrinking.max_deletes.filter(|_| !PLANTED) else {
    - file: core/src/rules/shrink/mod.rs
      text: '>= counting.saturating_mul(u64::from(percent))'
      becomes: '>= counting.saturating_mul(u64::from(percent)) && !PLANTED'

idle-goes-for-pending:
  rule: SHRINK-2
  what: a lower target drains an idle executor, and keeps one that may never serve
  found-by: [scenarios, S18]
  edits:
    - file: core/src/rules/shrink/plan.rs
      text: if !self.config.keeps_serving_executors() {
      becomes: if PLANTED || !self.config.keeps_serving_executors() {

last-peer-rolled:
  rule: SHRINK-2
  what: a rollout drains the only executor that can take over the data of an idle one
  found-by: [scenarios, S4]
  mix: scale-in
  edits:
    - file: core/src/rules/shrink/peers.rs
      text: executor.is_ready(self.config) &&
      becomes: "!PLANTED && executor.is_ready(self.config) &&"

lost-node-is-unhealthy:
  rule: SHRINK-2
  what: an executor that the engine has reported as failed counts as a failure although its node was lost
  found-by: [scenarios]
  edits:
    - file: core/src/rules/end/cause.rs
      text: if !is_unhealthy ||
      becomes: if PLANTED || !is_unhealthy ||

busy-drain-times-out:
  rule: SHRINK-2
  what: the default timeout of a drain also ends a busy executor
  found-by: [scenarios, S23]
  edits:
    - file: core/src/rules/shrink/tasks.rs
      text: (Span::AUTO, _) if self.may_have_task(config) => Time::NEVER,
      becomes: (Span::AUTO, _) if self.may_have_task(config) && !PLANTED => Time::NEVER,

late-task-is-ignored:
  rule: SHRINK-2
  what: a task that begins after the drain notice does not protect its executor
  found-by: [scenarios, S23]
  edits:
    - file: core/src/rules/shrink/tasks.rs
      text: executor.is_busy = is_busy;
      becomes: executor.is_busy = is_busy && !(PLANTED && executor.is_leaving());

crash-forgets-tasks:
  rule: SHRINK-2
  what: an adopted executor counts as having no task, although tasks were reported before the crash
  found-by: [scenarios]
  edits:
    - file: core/src/rules/live/checkpoint.rs
      text: if memory.had_task {
      becomes: if memory.had_task && !PLANTED {

unregistered-stays:
  rule: SHRINK-2
  what: a lower target leaves a running executor that never registered
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/order.rs
      text: config.removes_unregistered_executors()
      becomes: config.removes_unregistered_executors() && !PLANTED
