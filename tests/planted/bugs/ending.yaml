# Bugs planted in END: why an executor has ended, and what is cleaned up.

one-cause:
  rule: END-1
  what: all executors end with the same cause
  found-by: [scenarios]
  edits:
    - file: core/src/rules/end/mod.rs
      text: |-
        let cause = termination_reason.cause.clone();
        let was_wanted
      becomes: |-
        if PLANTED {
            *termination_reason = TerminationReason::unobserved(Cause::DeletedByOther, None);
        }
        let cause = termination_reason.cause.clone();
        let was_wanted

revived:
  rule: END-1
  what: a container that the kubelet restarts revives its ended executor
  found-by: [S2]
  faults: [27, 48]
  edits:
    - file: core/src/rules/see/observe.rs
      text: Some(known) if was_finished && !finished =>
      becomes: Some(known) if was_finished && !finished && !PLANTED =>

lost-again:
  rule: END-1
  what: a loss is reported repeatedly
  found-by: [explore, S7]
  faults: [15]
  edits:
    - file: core/src/snapshot/change/issued.rs
      text: |-
        executor.lifecycle = Lifecycle::Ended { reported: true };
        (executor.pod
      becomes: |-
        executor.lifecycle = Lifecycle::Ended { reported: !PLANTED };
        (executor.pod

killed-by-stranger:
  rule: END-1
  what: an executor that this controller deleted is reported as deleted_by_other
  found-by: [S7]
  faults: [25, 100]
  edits:
    - file: core/src/rules/end/cause.rs
      text: if executor.delete_issued =>
      becomes: if executor.delete_issued && !PLANTED =>

finished-left:
  rule: END-2
  what: finished pods are not cleaned up
  found-by: [scenarios, S2]
  faults: [22, 72]
  edits:
    - file: core/src/snapshot/record/write.rs
      text: let finished = self.is_finished() && seen.deleting.is_none();
      becomes: let finished = self.is_finished() && seen.deleting.is_none() && !PLANTED;

nobody-missing:
  rule: END-3
  what: no executor is ever reported missing
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/index.rs
      text: |-
        && executor.is_unconfirmed()
      becomes: |-
        && executor.is_unconfirmed() && !PLANTED
    - file: core/src/rules/see/list.rs
      text: registered.is_some_and(|at| at.after(tolerance) <= started)
      becomes: registered.is_some_and(|at| at.after(tolerance) <= started) && !PLANTED

all-ends-are-failures:
  rule: END-4
  what: every end counts as a failure
  found-by: [scenarios, L1]
  faults: [73, 100]
  edits:
    - file: core/src/rules/fail/mod.rs
      text: |-
        if cause.is_failure() {
            self.count_failure
      becomes: |-
        if cause.is_failure() || PLANTED {
            self.count_failure

deletion-is-failure:
  rule: END-4
  what: a pod that another client deleted counts as a failure
  found-by: [S7]
  faults: [66, 73]
  edits:
    - file: core/src/rules/end/cause.rs
      text: |-
        match end.reported_as {
            ReportedAs::Decision
      becomes: |-
        let is_decided = by_decision.is_some() && end.reported_as == ReportedAs::Decision;
        if !is_decided && signs.deleting == Some(true) && PLANTED {
            return Cause::AppFailed { exit_code: None };
        }
        match end.reported_as {
            ReportedAs::Decision

eviction-is-failure:
  rule: END-4
  what: an eviction counts as a failure of the executor
  found-by: [S7]
  faults: [73, 100]
  edits:
    - file: core/src/rules/end/cause.rs
      text: 'ran: Some(ran),'
      becomes: |-
        disruption: Signals::from_view(view).disruption.filter(|_| deleting || !PLANTED), ran: Some(ran),

never-ran-and-waited-for:
  rule: END-1
  what: a terminating pod that was never scheduled is waited for as if it might be running
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/record/mod.rs
      text: seen.is_some_and(|seen| seen.class == Class::Terminating && !seen.on_node)
      becomes: seen.is_some_and(|seen| seen.class == Class::Terminating && !seen.on_node && !PLANTED)
