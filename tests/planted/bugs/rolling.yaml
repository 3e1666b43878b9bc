# Bugs planted in ROLL: rolling replacement of executors.

nobody-replaced:
  rule: ROLL
  what: no executor is ever rolled
  found-by: [scenarios]
  edits:
    - file: core/src/rules/roll/plan.rs
      text: if !self.gate.is_open() {
      becomes: if !self.gate.is_open() || PLANTED {

rolls-uncounted:
  rule: ROLL
  what: replacements in progress are not counted when the next ones are planned
  found-by: [S1]
  faults: [99]
  edits:
    - file: core/src/rules/roll/plan.rs
      text: .saturating_sub(summary.rolling())
      becomes: .saturating_sub(if PLANTED { 0 } else { summary.rolling() })
    - file: core/src/rules/roll/plan.rs
      text: .saturating_sub(summary.rolls.len() as u64)
      becomes: .saturating_sub(if PLANTED { 0 } else { summary.rolls.len() as u64 })
    - file: core/src/rules/roll/plan.rs
      text: summary.counting() + summary.withheld >= summary.surge_target();
      becomes: summary.counting() + summary.withheld >= summary.surge_target() || PLANTED;

readiness-ignored:
  rule: ROLL
  what: a replacement counts although its pod is not Ready
  found-by: [scenarios, S16]
  edits:
    - file: core/src/rules/see/observe.rs
      text: let is_ready = view.ready &&
      becomes: let is_ready = (view.ready || PLANTED) &&

one-too-many-unavailable:
  rule: ROLL
  what: a rollout releases one executor more than max_unavailable allows
  found-by: [scenarios, S16]
  edits:
    - file: core/src/rules/roll/plan.rs
      text: summary.target.saturating_sub(max_unavailable);
      becomes: summary.target.saturating_sub(max_unavailable + u64::from(PLANTED));

exited-sidecar-awaited:
  rule: ROLL
  what: a rollout waits forever for a pod whose sidecar has exited
  found-by: [scenarios, L1]
  edits:
    - file: core/src/rules/roll/plan.rs
      text: if is_rolling_out && is_settled
      becomes: if !PLANTED && is_rolling_out && is_settled

rollout-ignores-idle-reports:
  rule: ROLL
  what: a rollout drains a busy executor while the engine reports others as idle
  found-by: [scenarios]
  edits:
    - file: core/src/rules/shrink/tasks.rs
      text: self.idle().is_some() && config.protects_tasks()
      becomes: self.idle().is_some() && config.protects_tasks() && !PLANTED

unregistered-not-rolled:
  rule: ROLL
  what: an outdated executor that has never registered stays until its timeout
  found-by: [scenarios]
  edits:
    - file: core/src/rules/roll/mod.rs
      text: "&& config.replaces_unregistered_executors()"
      becomes: "&& config.replaces_unregistered_executors() && !PLANTED"
