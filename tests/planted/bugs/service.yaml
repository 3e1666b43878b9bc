# Bugs planted in SERVICE: workers that are kept like the pods of a Deployment.

stopped-worker-stays:
  rule: SERVICE
  what: a chosen worker that has exited is restarted instead of deleted
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/worker.rs
      text: if worker.is_drained || self.is_stopped() {
      becomes: if worker.is_drained || self.is_stopped() && !PLANTED {

any-exit-confirms:
  rule: SERVICE
  what: the exit of any container counts as the confirmation of a chosen worker
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/worker.rs
      text: self.worker().service.view.stopped == Stopped::Worker
      becomes: self.worker().service.view.stopped == Stopped::Worker || PLANTED && self.worker().service.view.stopped == Stopped::Unknown

restart-keeps-sequence:
  rule: SERVICE
  what: the reports of a restarted worker are ignored as delayed ones
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/worker.rs
      text: worker.sequence = 0;
      becomes: if !PLANTED { worker.sequence = 0; }

late-confirmation-counts:
  rule: SERVICE
  what: a confirmation from before a restart removes the restarted worker
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/worker.rs
      text: restart.is_some_and(|(at, workers)|
      becomes: "!PLANTED && restart.is_some_and(|(at, workers)|"

task-before-record:
  rule: SERVICE
  what: a worker is granted a task while its pod says that it has never reported
  found-by: [scenarios]
  edits:
    - file: core/src/rules/work/reports.rs
      text: is_stopped || executor.is_silent();
      becomes: is_stopped || executor.is_silent() && !PLANTED;

failure-holds-the-group:
  rule: SERVICE
  what: the failures of one worker delay every create of its group
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/mod.rs
      text: state.restart_backoff.record_exit(failing, now, exits);
      becomes: for _ in 0..1 + 99 * u8::from(PLANTED) { state.restart_backoff.record_exit(failing, now, exits); }

useful-workers-go-first:
  rule: SERVICE
  what: scale-in removes the youngest workers, however useful they are
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/plan.rs
      text: ranked.sort_unstable();
      becomes: ranked.sort_unstable(); if PLANTED { ranked.sort_unstable_by_key(|key| key.2); }

unready-worker-keeps-its-node:
  rule: SERVICE
  what: a rollout on a full cluster removes unscheduled workers, which makes no room
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/plan.rs
      text: "*usefulness != Usefulness::Refused && !makes_room"
      becomes: "*usefulness != Usefulness::Refused && (PLANTED || !makes_room)"

draining-is-unlimited:
  rule: SERVICE
  what: a rollout ignores max_draining
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/draining.rs
      text: u64::from(summary.state.tally.finishing_tasks);
      becomes: u64::from(summary.state.tally.finishing_tasks) * u64::from(!PLANTED);

draining-blocks-rollout:
  rule: SERVICE
  what: draining workers count toward the surge
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/plan.rs
      text: ceiling.saturating_sub(tally.counting.into());
      becomes: ceiling.saturating_sub((tally.counting + tally.leaving * u32::from(PLANTED)).into());

silent-release-is-available:
  rule: SERVICE
  what: workers that never report replace workers that do
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/mod.rs
      text: self.has_reports && service.wait_for_reports
      becomes: self.has_reports && service.wait_for_reports && !PLANTED

lost-worker-not-restored:
  rule: SERVICE
  what: during a bad release, a lost good worker is not replaced
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/plan.rs
      text: let can_restore = !progress.is_complete
      becomes: let can_restore = !PLANTED && !progress.is_complete

adopted-drain-is-forgotten:
  rule: SERVICE
  what: a new controller ignores that a pod is marked as draining
  found-by: [scenarios]
  edits:
    - file: core/src/rules/live/mod.rs
      text: if is_draining && self.config.fleet_policy()
      becomes: if is_draining && !PLANTED && self.config.fleet_policy()

unlabeled-worker-is-deleted:
  rule: SERVICE
  what: a pod that loses the fleet's label is deleted
  found-by: [scenarios]
  edits:
    - file: core/src/rules/see/observe.rs
      text: policy.detaches_unlabeled_pods()
      becomes: policy.detaches_unlabeled_pods() && !PLANTED

load-is-ignored:
  rule: SERVICE
  what: a scale-in treats one task like many
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/plan.rs
      text: worker.load.filter(|_| usefulness == Usefulness::Busy);
      becomes: worker.load.filter(|_| usefulness == Usefulness::Busy && !PLANTED);

scale-in-uses-up-max-draining:
  rule: SERVICE
  what: the workers that drain for a scale-in hold up a rollout
  found-by: [scenarios]
  edits:
    - file: core/src/rules/service/draining.rs
      text: if draining > 0 &&
      becomes: if draining > 0 && !PLANTED &&
