# Bugs planted in SPOT: warnings before an executor is lost.

warning-unheeded:
  rule: SPOT
  what: no warning is heeded
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/observe.rs
      text: |-
        if executor.has_ended() {
            return;
        }
        let kind
      becomes: |-
        if executor.has_ended() || PLANTED {
            return;
        }
        let kind
