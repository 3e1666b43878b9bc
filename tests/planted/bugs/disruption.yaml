# Bugs planted in SPOT: warnings before an executor is lost.

warning-unheeded:
  rule: SPOT
  what: disruption notices are ignored
  found-by: [scenarios]
  edits:
    - file: core/src/rules/spot/mod.rs
      text: |-
        if executor.has_ended() {
            return;
        }
        if let Some(until)
      becomes: |-
        if executor.has_ended() || PLANTED {
            return;
        }
        if let Some(until)

deadline-after-the-end:
  rule: SPOT
  what: a drain notice promises the whole drain timeout, although the pod's grace period ends sooner
  found-by: [scenarios, S20]
  edits:
    - file: core/src/reconcile/notify.rs
      text: match self.config.limits_deadline_to_known_end() {
      becomes: match !PLANTED && self.config.limits_deadline_to_known_end() {
