# Bugs planted in the operator's decisions about a Fleet, and in what it knows about its workers.

address-is-stored-once:
  rule: SERVICE
  what: probes go to the address with which a pod has started
  found-by: [W2]
  mix: fleets
  edits:
    - file: core/src/rules/service/worker.rs
      text: let before = std::mem::replace(&mut reporters.address, view.ip.clone());
      becomes: if PLANTED && reporters.address.is_some() { return; } let before = std::mem::replace(&mut reporters.address, view.ip.clone());

dead-probed-worker-stays:
  rule: SERVICE
  what: a worker that has exited or never started counts as busy
  found-by: [W2]
  mix: fleets
  edits:
    - file: core/src/operator/probes.rs
      text: "&& worker.is_dead(now, state) =>"
      becomes: "&& worker.is_dead(now, state) && !PLANTED =>"

crash-loop-counts-as-busy:
  rule: SERVICE
  what: a worker that has died during a task stays while its sidecar runs
  found-by: [W2]
  mix: fleets
  edits:
    - file: core/src/rules/service/reporters.rs
      text: latest = latest.max(known.at.after(timeout));
      becomes: if PLANTED && known.state != Some(WorkState::Idle) { return None; } latest = latest.max(known.at.after(timeout));

sidecar-crash-ends-pod:
  rule: SERVICE
  what: a pod that does not restart its containers is deleted when its sidecar fails
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/rules/see/observe.rs
      text: finished && executor.outlives_container(self.config, self.now, view);
      becomes: finished && executor.outlives_container(self.config, self.now, view) && !PLANTED;

one-confirms-for-all:
  rule: SERVICE
  what: the confirmation of one program removes a pod in which another has a task
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/rules/service/reporters.rs
      text: if !may_have_task || known.is_drained {
      becomes: if !may_have_task || known.is_drained || PLANTED && self.known.values().any(|it| it.is_drained) {

task-before-reporter-record:
  rule: SERVICE
  what: a program is granted a task before its pod records it
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/rules/work/reports.rs
      text: Some((all, one)) => !all.may_work(one),
      becomes: Some((all, one)) => !all.may_work(one) && !PLANTED,

sigterm-is-not-sent:
  rule: SERVICE
  what: a worker that is drained by SIGTERM keeps taking tasks until it is idle
  found-by: [W3]
  mix: fleets
  edits:
    - file: core/src/operator/machine.rs
      text: is_request.then_some(
      becomes: (is_request && !PLANTED).then_some(

sigterm-for-every-release:
  rule: SERVICE
  what: the release that adds a signal handler makes the operator signal the workers that have none
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/sigterm.rs
      text: before.template == after.template &&
      becomes: (PLANTED || before.template == after.template) &&

crash-behind-proxy-stays:
  rule: SERVICE
  what: a worker that crashes at every start stays while its proxy responds
  found-by: [W2]
  mix: fleets
  edits:
    - file: core/src/operator/probes.rs
      text: has_exited || crashes_at_start ||
      becomes: has_exited || crashes_at_start && !PLANTED ||

proxy-crash-ends-worker:
  rule: SERVICE
  what: a busy worker is deleted because its proxy crashes
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/probes.rs
      text: let crashes_at_start = !has_answered(state)
      becomes: let crashes_at_start = (PLANTED || !has_answered(state))

busy-timeout-spares-evictions:
  rule: MOVE
  what: busyTimeout does not end the drain of an evicted worker
  found-by: [W3]
  mix: fleets
  edits:
    - file: core/src/operator/deadlines.rs
      text: "limit(Some(began),"
      becomes: "limit(Some(began).filter(|_| !PLANTED || evicted.is_none()),"

copy-reports-for-original:
  rule: SERVICE
  what: the reports of a pod that was restored in another namespace count for the original
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/contact.rs
      text: "|| self.namespace.is_some_and("
      becomes: "|| !PLANTED && self.namespace.is_some_and("

moved-operator-never-takes-over:
  rule: LIVE-1
  what: an operator never takes a Fleet's Lease from one of another namespace
  found-by: [W2]
  mix: fleets
  edits:
    - file: adapters/runtime/src/lease/identity.rs
      text: "|| self.machine.starts_with(OPERATOR_PREFIX)"
      becomes: "|| !PLANTED && self.machine.starts_with(OPERATOR_PREFIX)"

failover-restarts-busy-timeout:
  rule: SERVICE
  what: a new operator counts busyTimeout from its own start
  found-by: [W3]
  mix: fleets
  edits:
    - file: core/src/operator/deadlines.rs
      text: "pod.and_then(|it| it.draining_since)"
      becomes: "pod.and_then(|it| it.draining_since).filter(|_| !PLANTED)"

maximum-for-evictions-is-ignored:
  rule: MOVE
  what: the administrator's limit does not end an eviction
  found-by: [W3]
  mix: fleets
  edits:
    - file: core/src/operator/deadlines.rs
      text: "spec.max_eviction_timeout,"
      becomes: "spec.max_eviction_timeout.filter(|_| !PLANTED),"

eviction-timeout-ends-rollouts:
  rule: MOVE
  what: evictionTimeout also cuts the tasks of a scale-in or a rollout
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/deadlines.rs
      text: "(false, false) => None,"
      becomes: "(false, false) => PLANTED.then_some(since),"

spot-notice-is-ignored:
  rule: MOVE
  what: a worker whose node is about to be lost gets no SIGTERM
  found-by: [W3]
  mix: fleets
  edits:
    - file: core/src/operator/machine.rs
      text: "is_doomed.then_some("
      becomes: "(is_doomed && !PLANTED).then_some("

cordon-counts-as-spot-notice:
  rule: MOVE
  what: a worker on a cordoned node gets SIGTERM at once
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/protection.rs
      text: "self.mark_of(id, worker) == Some((Mark::Doomed, true))"
      becomes: "self.mark_of(id, worker) == Some((if PLANTED { Mark::Draining } else { Mark::Doomed }, true))"

evictions-are-not-paced:
  rule: MOVE
  what: a descheduler stops all workers in one pass
  found-by: [W5]
  mix: fleets
  edits:
    - file: core/src/operator/evictions.rs
      text: "self.node_stays && recent"
      becomes: "!PLANTED && self.node_stays && recent"

silent-task-gets-sigterm:
  rule: SERVICE
  what: a worker that is silent during a task is taken to be unreachable
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/contact.rs
      text: "|| habit == Some(Habit::Steady)"
      becomes: "|| PLANTED || habit == Some(Habit::Steady)"

earlier-url-is-not-noticed:
  rule: SERVICE
  what: a worker with the URL of an earlier operator counts as busy forever
  found-by: [W6]
  mix: fleets
  edits:
    - file: core/src/operator/machine.rs
      text: "url.is_some() && url != self.spec.url"
      becomes: "!PLANTED && url.is_some() && url != self.spec.url"

deleted-fleet-takes-its-pods:
  rule: SERVICE
  what: the pods of a deleted Fleet go with it, because the Lease is owned by the Fleet alone
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/owners.rs
      text: "fleet: self.fleet().filter(|_| installation.is_some()), installation,"
      becomes: "fleet: self.fleet().filter(|_| installation.is_some()), installation: installation.filter(|_| !PLANTED),"

fleet-finishes-before-its-drain:
  rule: SERVICE
  what: the Lease of a deleted Fleet goes while workers still drain
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/operator/owners.rs
      text: "Existence::Deleted => remaining().next().is_none(),"
      becomes: "Existence::Deleted => remaining().all(|it| PLANTED && !it.counts()),"

restored-secret-has-no-owner:
  rule: SERVICE
  what: the operator adds no owner to a Secret
  found-by: [W7]
  mix: fleets
  edits:
    - file: core/src/operator/owners.rs
      text: "if owners.len() < enough &&"
      becomes: "if !PLANTED && owners.len() < enough &&"

restored-records-count:
  rule: SERVICE
  what: a restored pod waits for a process that has never run in it
  found-by: [W2]
  mix: fleets
  edits:
    - file: adapters/api/src/worker.rs
      text: "*uid != pod.metadata.uid"
      becomes: "!PLANTED && *uid != pod.metadata.uid"

gate-stays-open:
  rule: SERVICE
  what: a draining pod stays in its Services
  found-by: [W6]
  mix: fleets
  edits:
    - file: core/src/operator/worker.rs
      text: "Gate::Open if is_draining =>"
      becomes: "Gate::Open if is_draining && !PLANTED =>"

unused-budget-stays:
  rule: MOVE
  what: the budget for evicted pods outlasts them
  found-by: [W7]
  mix: fleets
  edits:
    - file: core/src/operator/protection.rs
      text: "_ if self.unused_since.is_some_and(is_old) =>"
      becomes: "_ if !PLANTED && self.unused_since.is_some_and(is_old) =>"

takeover-counts-a-worker-too-many:
  rule: SERVICE
  what: a takeover scales the Deployment down although the Fleet lacks ready workers
  found-by: [W8]
  mix: fleets
  edits:
    - file: core/src/operator/takeover.rs
      text: "let wanted = self.replicas.saturating_sub(fleet.ready);"
      becomes: "let wanted = self.replicas.saturating_sub(fleet.ready + u64::from(PLANTED));"

returning-operator-trusts-silence:
  rule: SERVICE
  what: an operator that returns deletes a worker that took a task in its absence
  found-by: [W1]
  mix: fleets
  edits:
    - file: core/src/rules/service/worker.rs
      text: "adopted_at.filter(|_| self.may_have_unrecorded_worker())"
      becomes: "adopted_at.filter(|_| !PLANTED && self.may_have_unrecorded_worker())"

drain-request-before-its-label:
  rule: SERVICE
  what: the next operator keeps a worker that has had its drain request
  found-by: [W2]
  mix: fleets
  edits:
    - file: core/src/operator/machine.rs
      text: "!is_sent && snapshot.executor(id)"
      becomes: "!PLANTED && !is_sent && snapshot.executor(id)"
