# Bugs planted in LIVE: the lease, controller restarts, and shutdown.

no-margin:
  rule: LIVE-1
  what: writes start until the very end of the lease
  found-by: [S1]
  edits:
    - file: core/src/reconcile/mod.rs
      text: leadership.may_act(now)
      becomes: leadership.may_act(now) && !PLANTED

without-lease:
  rule: LIVE-1
  what: writes start without the lease
  found-by: [scenarios, S1]
  faults: [58, 95]
  edits:
    - file: core/src/rules/live/mod.rs
      text: LeaseResult::HeldByOther | LeaseResult::Lost | LeaseResult::Gone =>
      becomes: |-
        LeaseResult::HeldByOther | LeaseResult::Lost if PLANTED => {}
        LeaseResult::HeldByOther | LeaseResult::Lost | LeaseResult::Gone =>

not-listed-anew:
  rule: LIVE-1
  what: a controller that reacquires the lease continues with its stale state
  found-by: [S1]
  faults: [58, 90]
  edits:
    - file: core/src/rules/live/mod.rs
      text: |-
        self.leadership.synced = false;
      becomes: |-
        self.leadership.synced = before > 0 && PLANTED;

lease-given-up:
  rule: LIVE-1
  what: after one failed renewal, the controller never tries to acquire the lease again
  found-by: [L1]
  faults: [58]
  edits:
    - file: core/src/rules/live/renewal.rs
      text: retry_delay(config, self.tries).min(third)
      becomes: if PLANTED { Span(u64::MAX) } else { retry_delay(config, self.tries).min(third) }

past-requests-kept:
  rule: LIVE-1
  what: creates of an earlier incarnation that never took effect keep counting
  found-by: [L1]
  faults: [68]
  edits:
    - file: core/src/rules/see/list.rs
      text: if earlier_incarnation && (bounds.first || at <= started)
      becomes: if earlier_incarnation && (bounds.first || at <= started) && !PLANTED

dead-probe-awaited:
  rule: LIVE-1
  what: a probe of the previous controller is waited for although it no longer exists
  found-by: [L1]
  faults: [56]
  edits:
    - file: core/src/rules/see/list.rs
      text: |-
        if first {
            self.clear_missing_probes
      becomes: |-
        if first && !PLANTED {
            self.clear_missing_probes

silence-is-zero:
  rule: LIVE-1
  what: an engine that has not sent its desired state yet is assumed to want no executors
  found-by: [S4]
  faults: [39]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: |-
        !self.desired_known || state
      becomes: |-
        !(self.desired_known || PLANTED) || state
    - file: core/src/rules/shrink/mod.rs
      text: if can_cancel_release(executor)
      becomes: if !PLANTED && can_cancel_release(executor)

nothing-remembered:
  rule: LIVE-2
  what: no state is carried over to the next controller
  found-by: [scenarios]
  edits:
    - file: core/src/rules/live/mod.rs
      text: self.restore_checkpoint(memory);
      becomes: if !PLANTED { self.restore_checkpoint(memory); }

incarnation-reused:
  rule: LIVE-2
  what: a new controller reuses the incarnation of the previous controller
  found-by: [S3]
  faults: [57]
  edits:
    - file: core/src/rules/live/mod.rs
      text: (*incarnation).max(self.leadership.incarnation.saturating_add(1))
      becomes: |-
        if PLANTED {
            incarnation.saturating_sub(1).max(1)
        } else {
            (*incarnation).max(self.leadership.incarnation.saturating_add(1))
        }

past-ignored:
  rule: LIVE-2
  what: the pods of the previous controller are not adopted
  found-by: [S1]
  faults: [22, 43, 46, 53, 64]
  edits:
    - file: core/src/rules/see/observe.rs
      text: PodMatch::Adoption => self.adopt
      becomes: |-
        PodMatch::Adoption if PLANTED => {}
        PodMatch::Adoption => self.adopt

past-deleted:
  rule: LIVE-2
  what: the pods of the previous controller are deleted as orphans
  found-by: [S4]
  faults: [59, 71]
  edits:
    - file: core/src/rules/live/mod.rs
      text: |-
        if let Some(early) = early {
            self.apply_early
      becomes: |-
        if PLANTED {
            self.mark_for_deletion(id, Why::Shrink4, Cause::Released);
        }
        if let Some(early) = early {
            self.apply_early

registration-lost:
  rule: LIVE-2
  what: an executor that registered before its pod was seen has to register again
  found-by: [S4]
  faults: [61]
  edits:
    - file: core/src/rules/live/mod.rs
      text: if let Some(early) = &early {
      becomes: if let Some(early) = early.as_ref().filter(|_| !PLANTED) {

early-idle-lost:
  rule: LIVE-2
  what: an executor that was reported idle before its pod was seen has to be reported again
  found-by: [explore, L1]
  faults: [60]
  edits:
    - file: core/src/rules/live/mod.rs
      text: 'idle: early.idle,'
      becomes: 'idle: early.idle.filter(|_| !PLANTED),'

shutdown-unheard:
  rule: LIVE-4
  what: a shutdown request is ignored
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/mod.rs
      text: Some(Shutdown::Delete) => self.mark_for_deletion
      becomes: |-
        Some(_) if PLANTED => {}
        Some(Shutdown::Delete) => self.mark_for_deletion

dead-holder-trusted:
  rule: LIVE-4
  what: a shutdown leaves the executors to the holder of the lease, although that has crashed
  found-by: [scenarios, S19]
  edits:
    - file: core/src/rules/live/shutdown.rs
      text: "|| !self.config.awaits_renewal_at_shutdown() {"
      becomes: "|| PLANTED || !self.config.awaits_renewal_at_shutdown() {"

suspension-is-not-saved:
  rule: LIVE-2
  what: the checkpoint lacks a suspension, so the next controller starts executors
  found-by: [scenarios, S21]
  edits:
    - file: core/src/rules/live/orders.rs
      text: memory.suspended = self.saves_suspension(config);
      becomes: memory.suspended = self.saves_suspension(config) && !PLANTED;
