# Bugs planted in FAIL: failures that count, backoffs, and refused creates.

no-halt:
  rule: FAIL-1
  what: failures never halt the fleet
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: count > limit
      becomes: count > limit && !PLANTED

work-is-forgotten:
  rule: FAIL-1
  what: a fleet that has worked halts like one that never has
  found-by: [scenarios, S22]
  edits:
    - file: core/src/rules/fail/track_record.rs
      text: self.track_record.has_worked = true;
      becomes: self.track_record.has_worked = !PLANTED;
    - file: core/src/rules/fail/track_record.rs
      text: "pub(super) fn has_proven_template(&self) -> bool {"
      becomes: "pub(super) fn has_proven_template(&self) -> bool { if PLANTED { return false; }"

halt-stops-probes:
  rule: FAIL-1
  what: a fleet that an outage has halted at its start stays halted when the outage is over
  found-by: [scenarios, L7]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: self.halted && !config.probes_while_halted()
      becomes: self.halted && (PLANTED || !config.probes_while_halted())

stop-forgets-work:
  rule: FAIL-1
  what: after a clean stop, a fleet that has worked halts like one that never has
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: "&& !self.has_proven_template()"
      becomes: "&& (PLANTED || !self.has_proven_template())"

backoff-for-all:
  rule: FAIL-2
  what: the backoff of one group blocks all other groups
  found-by: [L1]
  faults: [42, 94]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: if demands.is_empty() {
      becomes: |-
        if PLANTED && demands.iter().any(|demand| demand.probing.is_some()) {
            demands.retain(|demand| demand.probing.is_some());
        }
        if demands.is_empty() {

no-backoff:
  rule: FAIL-2
  what: an executor that fails at once is replaced without a backoff
  found-by: [scenarios, L4]
  faults: [16, 37, 88]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: if completed && short && !self.is_hired(executor) &&
      becomes: if completed && short && !self.is_hired(executor) && !PLANTED &&
    - file: core/src/rules/fail/mod.rs
      text: if cause.is_failure() && !executor.was_healthy && !is_local {
      becomes: |-
        if PLANTED {
            return;
        }
        if cause.is_failure() && !executor.was_healthy && !is_local {
    - file: core/src/rules/fail/mod.rs
      text: |-
        || executor.was_healthy || executor.early_end_counted
      becomes: |-
        || executor.was_healthy || executor.early_end_counted || PLANTED

every-refusal-ends:
  rule: FAIL-3
  what: every refused create is treated as a permanent rejection
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: Refusal::Forbidden(message) => {
      becomes: |-
        _ if PLANTED => {
            return self.on_create_rejected(id, sent, rejected("refused"), &"".into());
        }
        Refusal::Forbidden(message) => {

race-is-fatal:
  rule: FAIL-3
  what: a conflict on the quota's status is treated as a rejection
  found-by: [S7]
  faults: [70]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: Refusal::Forbidden(message) => {
      becomes: |-
        Refusal::QuotaRace if PLANTED => {
            return self.on_create_rejected(id, sent, rejected("forbidden"), &"".into());
        }
        Refusal::Forbidden(message) => {

quota-at-once:
  rule: FAIL-3
  what: a create that exceeded the quota is retried without a delay
  found-by: [S6]
  faults: [17, 69]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: Refusal::Forbidden(message) => {
      becomes: |-
        Refusal::Quota(_) if PLANTED => return self.schedule_create_retry(id, now, sent),
        Refusal::Forbidden(message) => {

rejection-not-paced:
  rule: FAIL-3
  what: a rejected create is replaced without a pause
  found-by: [scenarios, S17]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: if self.hold.is_none_or(
      becomes: if !PLANTED && self.hold.is_none_or(

short-denial-is-failure:
  rule: FAIL-3
  what: the first rejection already counts as a failure
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: let retries = failing.rejection_retries;
      becomes: let retries = if PLANTED { Some(0) } else { failing.rejection_retries };

freed-quota-unused:
  rule: FAIL-3
  what: a quota hold outlasts the fleet's own pod
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: if !frees_quota {
      becomes: if !frees_quota || PLANTED {

quota-storm:
  rule: FAIL-3
  what: all refused creates are retried at once after a quota hold
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: let limit = self.slow_start?;
      becomes: let limit = self.slow_start.filter(|_| !PLANTED)?;

fix-waits-for-backoff:
  rule: FAIL-2
  what: a new template waits for the backoff of the old one
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/change/desired.rs
      text: state.forget_template_failures();
      becomes: if !PLANTED { state.forget_template_failures(); }

registration-resets-the-backoff:
  rule: FAIL-2
  what: the delay never grows if probes crash soon after they have registered
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: startup.on_end(failing, now, id, cause.is_failure());
      becomes: startup.on_end(failing, now, id, cause.is_failure() && !PLANTED);
