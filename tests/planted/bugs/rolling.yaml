# Bugs planted in ROLL: newer executors for older ones.

nobody-replaced:
  rule: ROLL
  what: nobody is replaced
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/roll.rs
      text: if !self.gate.is_open() {
      becomes: if !self.gate.is_open() || PLANTED {

rolls-uncounted:
  rule: ROLL
  what: replacements under way do not count when the next are decided
  found-by: [S1]
  faults: [99]
  edits:
    - file: core/src/reconcile/roll.rs
      text: .saturating_sub(summary.rolling())
      becomes: .saturating_sub(if PLANTED { 0 } else { summary.rolling() })
    - file: core/src/reconcile/roll.rs
      text: summary.counting() >= summary.surge_target();
      becomes: summary.counting() >= summary.surge_target() || PLANTED;
