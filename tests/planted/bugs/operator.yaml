# Bugs planted in what the operator knows about its workers. `operator-W1` to `operator-W3` are the invariants of its simulation.

address-is-stored-once:
  rule: SERVICE
  what: probes go to the address with which a pod has started
  found-by: [operator-W2]
  edits:
    - file: core/src/rules/service/worker.rs
      text: let before = std::mem::replace(&mut reporters.address, view.ip.clone());
      becomes: if PLANTED && reporters.address.is_some() { return; } let before = std::mem::replace(&mut reporters.address, view.ip.clone());

late-answer-counts:
  rule: SERVICE
  what: a new run of a pod is taken to have accepted the drain request of an earlier one
  found-by: [operator-W1]
  edits:
    - file: core/src/operator/probes.rs
      text: self.run.take_if(|run| run.target != *target);
      becomes: self.run.take_if(|run| run.target != *target && !PLANTED);

dead-probed-worker-stays:
  rule: SERVICE
  what: a worker that has exited or never started counts as busy
  found-by: [operator-W2]
  edits:
    - file: core/src/operator/probes.rs
      text: "&& worker.is_dead(now, state) =>"
      becomes: "&& worker.is_dead(now, state) && !PLANTED =>"

crash-loop-counts-as-busy:
  rule: SERVICE
  what: a worker that has died during a task stays while its sidecar runs
  found-by: [operator-W2]
  edits:
    - file: core/src/rules/service/reporters.rs
      text: latest = latest.max(known.at.after(timeout));
      becomes: if PLANTED && known.state != Some(WorkState::Idle) { return None; } latest = latest.max(known.at.after(timeout));

sidecar-crash-ends-pod:
  rule: SERVICE
  what: a pod that does not restart its containers is deleted when its sidecar fails
  found-by: [operator-W1]
  edits:
    - file: core/src/rules/see/observe.rs
      text: finished && executor.outlives_container(view);
      becomes: finished && executor.outlives_container(view) && !PLANTED;

one-confirms-for-all:
  rule: SERVICE
  what: the confirmation of one program removes a pod in which another has a task
  found-by: [operator-W1]
  edits:
    - file: core/src/rules/service/reporters.rs
      text: if !known.was_recorded || known.is_drained {
      becomes: if !known.was_recorded || known.is_drained || PLANTED && self.known.values().any(|it| it.is_drained) {

task-before-reporter-record:
  rule: SERVICE
  what: a program is granted a task before its pod records it
  found-by: [operator-W1]
  edits:
    - file: core/src/rules/work/reports.rs
      text: Some((all, one)) => !all.may_work(one),
      becomes: Some((all, one)) => !all.may_work(one) && !PLANTED,

sigterm-is-not-sent:
  rule: SERVICE
  what: a worker that is drained by SIGTERM keeps taking tasks until it is idle
  found-by: [operator-W3]
  edits:
    - file: core/src/operator/sigterm.rs
      text: self.covers(worker) && worker
      becomes: "!PLANTED && self.covers(worker) && worker"

sigterm-for-every-release:
  rule: SERVICE
  what: the release that adds a signal handler makes the operator signal the workers that have none
  found-by: [operator-W1]
  edits:
    - file: core/src/operator/sigterm.rs
      text: before.template == after.template &&
      becomes: (PLANTED || before.template == after.template) &&

crash-behind-proxy-stays:
  rule: SERVICE
  what: a worker that crashes at every start stays while its proxy responds
  found-by: [operator-W2]
  edits:
    - file: core/src/operator/probes.rs
      text: has_exited || crashes_at_start ||
      becomes: has_exited || crashes_at_start && !PLANTED ||

proxy-crash-ends-worker:
  rule: SERVICE
  what: a busy worker is deleted because its proxy crashes
  found-by: [operator-W1]
  edits:
    - file: core/src/operator/probes.rs
      text: let crashes_at_start = !has_answered(state)
      becomes: let crashes_at_start = (PLANTED || !has_answered(state))
