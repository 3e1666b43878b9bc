# Bugs planted in the async runtime. `runtime` is the search in sim/testing/tests/runtime.

live-lease-is-taken:
  rule: LIVE-1
  what: a controller takes the Lease without waiting for it to expire
  found-by: [runtime]
  edits:
    - file: adapters/runtime/src/lease/mod.rs
      text: if *holder == self.identity.to_string() || self.identity.knows_dead(holder) {
      becomes: if PLANTED || *holder == self.identity.to_string() || self.identity.knows_dead(holder) {

takeover-drops-targets:
  rule: LIVE-2
  what: the write that takes the Lease replaces the saved targets with the new driver's
  found-by: [runtime]
  edits:
    - file: adapters/runtime/src/lease/mod.rs
      text: match SavedTargets::read(&lease.spec).filter(|_| self.targets.is_some()) {
      becomes: match SavedTargets::read(&lease.spec).filter(|_| self.targets.is_some() && !PLANTED) {

needed-is-drained:
  rule: SHRINK-2
  what: the autoscaler reports an executor as drained although it runs a task
  found-by: [runtime]
  edits:
    - file: adapters/runtime/src/autoscale/follow.rs
      text: if !needed && self.leaving.contains(&executor) {
      becomes: if (PLANTED || !needed) && self.leaving.contains(&executor) {

reconnected-is-killed:
  rule: SHRINK-2
  what: an executor that was reported as failed is killed although it has reconnected
  found-by: [runtime]
  edits:
    - file: core/src/fleet/controller.rs
      text: self.lost.remove(*executor);
      becomes: if !PLANTED { self.lost.remove(*executor); }

timeout-has-no-result:
  rule: SEE-5
  what: the controller gets no result for a write whose outcome is unclear
  found-by: [runtime]
  edits:
    - file: adapters/runtime/src/task/writes.rs
      text: let _ = inputs.send(Message::Event(Event::Written(id, outcome)));
      becomes: if !(PLANTED && matches!(outcome, Outcome::Unclear(_))) { let _ = inputs.send(Message::Event(Event::Written(id, outcome))); }

drop-leaves-pods:
  rule: LIVE-4
  what: a dropped fleet leaves its executors running, whatever `on_drop` says
  found-by: [runtime]
  edits:
    - file: core/src/fleet/policy.rs
      text: (None, mode) => Some(mode),
      becomes: "(None, mode) => Some(if PLANTED { Shutdown::Leave } else { mode }),"

saved-targets-are-ignored:
  rule: LIVE-2
  what: the targets that the previous driver has saved are not restored
  found-by: [runtime]
  edits:
    - file: core/src/fleet/targets.rs
      text: outbox.push(Command::RestoreTargets);
      becomes: if PLANTED { outbox.push(Command::DiscardTargets); return self.on_restored(outbox); } outbox.push(Command::RestoreTargets);
