# Bugs planted in COST: a fleet without work, and what executors may use up.

never-asleep:
  rule: COST
  what: a fleet without work goes on
  found-by: [scenarios]
  edits:
    - file: core/src/controller/idle.rs
      text: let Some(change) = self.snapshot.idle_transition(&self.config) else {
      becomes: let Some(change) = self.snapshot.idle_transition(&self.config).filter(|_| !PLANTED) else {

asleep-while-one-works:
  rule: COST
  what: one that has work does not keep the fleet awake
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/costs.rs
      text: self.sum(|tally| tally.busy) == 0
      becomes: (PLANTED || self.sum(|tally| tally.busy) == 0)

asleep-for-ever:
  rule: COST
  what: a target that is set does not wake the fleet
  found-by: [scenarios]
  edits:
    - file: core/src/controller/idle.rs
      text: if self.snapshot.is_asleep()
      becomes: if !PLANTED && self.snapshot.is_asleep()

spent-out-and-on:
  rule: COST
  what: executors are made though all that they may use is used up
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/mod.rs
      text: if at <= snapshot.now {
      becomes: if at <= snapshot.now && !PLANTED {

count-lost-at-a-crash:
  rule: COST
  what: the next incarnation counts from nothing
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/costs.rs
      text: state.used.usage.add(memory.usage);
      becomes: if !PLANTED { state.used.usage.add(memory.usage); }
