# Bugs planted in LIVE: the lease, a new controller, and the end.

no-margin:
  rule: LIVE-1
  what: effects begin up to the lease's very end
  found-by: [S1]
  edits:
    - file: core/src/reconcile/mod.rs
      text: leading.may_act(now)
      becomes: leading.may_act(now) && !PLANTED

without-lease:
  rule: LIVE-1
  what: effects are begun without the lease
  found-by: [scenarios, S1]
  faults: [58, 95]
  edits:
    - file: core/src/snapshot/lease.rs
      text: LeaseNews::HeldByOther | LeaseNews::Lost | LeaseNews::Gone =>
      becomes: |-
        LeaseNews::HeldByOther | LeaseNews::Lost if PLANTED => {}
        LeaseNews::HeldByOther | LeaseNews::Lost | LeaseNews::Gone =>

not-listed-anew:
  rule: LIVE-1
  what: a controller that gets the lease back goes on with what it knew
  found-by: [S1]
  faults: [58, 90]
  edits:
    - file: core/src/snapshot/lease.rs
      text: |-
        self.leading.synced = false;
      becomes: |-
        self.leading.synced = before > 0 && PLANTED;

lease-given-up:
  rule: LIVE-1
  what: a lease that could not be renewed once is never asked for again
  found-by: [L1]
  faults: [58]
  edits:
    - file: core/src/controller/lease.rs
      text: wait(self.tries).min(third)
      becomes: if PLANTED { Span(u64::MAX) } else { wait(self.tries).min(third) }

past-requests-kept:
  rule: LIVE-1
  what: what an incarnation before asked for and never got counts on
  found-by: [L1]
  faults: [68]
  edits:
    - file: core/src/snapshot/listing.rs
      text: if past && (reach.first || at <= started)
      becomes: if past && (reach.first || at <= started) && !PLANTED

dead-probe-awaited:
  rule: LIVE-1
  what: a probe of the controller before is waited for, though it is not there any more
  found-by: [L1]
  faults: [56]
  edits:
    - file: core/src/snapshot/listing.rs
      text: |-
        if first {
            self.settle_probes
      becomes: |-
        if first && !PLANTED {
            self.settle_probes

silence-is-zero:
  rule: LIVE-1
  what: an engine that has not spoken yet wants nothing
  found-by: [S4]
  faults: [39]
  edits:
    - file: core/src/snapshot/wishes.rs
      text: |-
        !self.desired_known || facts
      becomes: |-
        !(self.desired_known || PLANTED) || facts
    - file: core/src/snapshot/wishes.rs
      text: if may_stay_after_all(executor)
      becomes: if !PLANTED && may_stay_after_all(executor)

nothing-remembered:
  rule: LIVE-2
  what: nothing is remembered
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/lease.rs
      text: self.remember(memory);
      becomes: "if !PLANTED { self.remember(memory); }"

incarnation-reused:
  rule: LIVE-2
  what: a new controller goes on with the incarnation of the one before
  found-by: [S3]
  faults: [57]
  edits:
    - file: core/src/snapshot/lease.rs
      text: (*incarnation).max(self.leading.incarnation.saturating_add(1))
      becomes: |-
        if PLANTED {
            incarnation.saturating_sub(1).max(1)
        } else {
            (*incarnation).max(self.leading.incarnation.saturating_add(1))
        }

past-ignored:
  rule: LIVE-2
  what: the pods of the controller before are left as they are
  found-by: [S1]
  faults: [22, 43, 46, 53, 64]
  edits:
    - file: core/src/snapshot/seeing.rs
      text: Meets::Adoption => self.adopt
      becomes: |-
        Meets::Adoption if PLANTED => {}
        Meets::Adoption => self.adopt

past-deleted:
  rule: LIVE-2
  what: the pods of the controller before are deleted as orphans
  found-by: [S4]
  faults: [59, 71]
  edits:
    - file: core/src/snapshot/seeing.rs
      text: |-
        if let Some(early) = early {
            self.recall
      becomes: |-
        if PLANTED {
            self.condemn(id, Why::Shrink4, Cause::Released);
        }
        if let Some(early) = early {
            self.recall

registration-lost:
  rule: LIVE-2
  what: who registered before it was seen has to register again
  found-by: [S4]
  faults: [61]
  edits:
    - file: core/src/snapshot/seeing.rs
      text: if let Some(early) = &early {
      becomes: if let Some(early) = early.as_ref().filter(|_| !PLANTED) {

early-idle-lost:
  rule: LIVE-2
  what: who was idle before it was seen has to say so again
  found-by: [explore, L1]
  faults: [60]
  edits:
    - file: core/src/snapshot/seeing.rs
      text: 'idle: early.idle,'
      becomes: 'idle: early.idle.filter(|_| !PLANTED),'

shutdown-unheard:
  rule: LIVE-4
  what: a shutdown goes unheard
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/wishes.rs
      text: Some(Shutdown::Delete) => self.condemn
      becomes: |-
        Some(_) if PLANTED => {}
        Some(Shutdown::Delete) => self.condemn
