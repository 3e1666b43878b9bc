# Lies planted in the verdict.

crashing-rollout-is-healthy:
  rule: ROLL
  what: a group with enough executors is healthy, although its rollout cannot replace them
  found-by: [O2]
  edits:
    - file: core/src/verdict/group.rs
      text: if group.keeps_failing(now) {
      becomes: >
        if PLANTED && group.outdated() > 0 && group.status.counting == group.status.target { conditions.clear(); }
        if group.keeps_failing(now) {

suspension-hides-at-zero:
  rule: SHRINK-4
  what: a suspension is shown only while it keeps a group from its target
  found-by: [O2]
  edits:
    - file: core/src/verdict/fleet.rs
      text: if desired.suspended {
      becomes: if desired.suspended && !(PLANTED && desired.groups.values().all(|it| it.target == 0)) {

task-wait-is-not-named:
  rule: SHRINK-2
  what: the verdict omits the executors that are finishing their tasks
  found-by: [O3]
  mix: scale-in
  edits:
    - file: core/src/verdict/group.rs
      text: let all = all.filter(|(reason, _)| !is_explained(*reason));
      becomes: let all = all.filter(|(reason, _)| !is_explained(*reason) && !(PLANTED && *reason == Reason::WaitingForTasks));

probe-is-promised-early:
  rule: FAIL-2
  what: the time of the next probe ignores that the backoff has doubled
  found-by: [O3]
  edits:
    - file: core/src/verdict/group.rs
      text: let due = due.or(delayed_until);
      becomes: let due = due.or(delayed_until).map(|at| if PLANTED { at.min(now.after(config.failing.backoff_first)) } else { at });

probe-looks-like-recovery:
  rule: FAIL-2
  what: a group in backoff needs no action while its probe is starting
  found-by: [O4]
  edits:
    - file: core/src/verdict/group.rs
      text: let backoff = self.has_backoff().then_some(Reason::BackingOff);
      becomes: let backoff = (self.has_backoff() && !PLANTED).then_some(Reason::BackingOff);

halt-forgets-its-cause:
  rule: LIVE-2
  what: a halted fleet has no cause after a restart of its driver
  found-by: [O4]
  edits:
    - file: core/src/rules/live/checkpoint.rs
      text: filter(|_| config.saves_causes())
      becomes: filter(|_| config.saves_causes() && !PLANTED)
