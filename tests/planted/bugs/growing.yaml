# Bugs planted in GROW: which executors count, how many are created, and how startup timeouts are handled.

one-too-many:
  rule: GROW-1
  what: one executor more than the shortfall is created
  found-by: [explore, S1]
  faults: [31, 98]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: let retrying = u64::from(tally.create_retrying);
      becomes: |-
        let missing = missing + u64::from(missing > 0 && PLANTED);
        let retrying = u64::from(tally.create_retrying);

terminating-counts:
  rule: GROW-1
  what: terminating executors count toward the target
  found-by: [scenarios, O1]
  faults: [26, 47]
  edits:
    - file: core/src/snapshot/index.rs
      text: |-
        if !counts {
            if !executor.is_retained()
      becomes: |-
        if !(counts || PLANTED && !executor.is_finished()) {
            if !executor.is_retained()

in-flight-uncounted:
  rule: GROW-1
  what: creates in flight do not count toward the target
  found-by: [S1]
  faults: [31, 43]
  edits:
    - file: core/src/snapshot/index.rs
      text: |-
        if !counts {
            if !executor.is_retained()
      becomes: |-
        if (class == Class::Requested && PLANTED) || !counts {
            if !executor.is_retained()

ready-too-early:
  rule: GROW-1
  what: a fleet is reported at its target while its executors are still starting
  found-by: [O1]
  faults: [54]
  edits:
    - file: core/src/controller.rs
      text: tally.healthy == tally.counting
      becomes: (tally.healthy == tally.counting || PLANTED)

waits-for-slowest:
  rule: GROW-2
  what: no executor is created while another is pending
  found-by: [L1]
  faults: [9]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: let retrying = u64::from(tally.create_retrying);
      becomes: |-
        if PLANTED && tally.pending > 0 {
            return None;
        }
        let retrying = u64::from(tally.create_retrying);

no-caps:
  rule: GROW-2
  what: caps are not enforced
  found-by: [scenarios, S8]
  faults: [10, 30]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: group_config.max_pending.unwrap_or(u64::MAX)
      becomes: group_config.max_pending.filter(|_| !PLANTED).unwrap_or(u64::MAX)
    - file: core/src/rules/grow/plan.rs
      text: growing.max_pending.unwrap_or(u64::MAX)
      becomes: growing.max_pending.filter(|_| !PLANTED).unwrap_or(u64::MAX)
    - file: core/src/rules/grow/plan.rs
      text: growing.max_executors.unwrap_or(u64::MAX)
      becomes: growing.max_executors.filter(|_| !PLANTED).unwrap_or(u64::MAX)

in-flight-not-pending:
  rule: GROW-2
  what: creates in flight do not count toward the pending caps
  found-by: [S8]
  faults: [10]
  edits:
    - file: core/src/snapshot/index.rs
      text: |-
        Class::Requested => {
            counter_flags.add(Counter::Pending, true);
      becomes: |-
        Class::Requested => {
            counter_flags.add(Counter::Pending, !PLANTED);

unclear-given-up:
  rule: GROW-3
  what: an unclear create is abandoned and replaced by a create with a new id
  found-by: [scenarios, S1]
  faults: [76, 86]
  edits:
    - file: core/src/rules/grow/mod.rs
      text: |-
        Outcome::Unclear(error) => {
            let (now, newest)
      becomes: |-
        Outcome::Unclear(_) if PLANTED => {
            self.on_create_failed(id, Cause::Vanished, None);
        }
        Outcome::Unclear(error) => {
            let (now, newest)

never-again:
  rule: GROW-3
  what: a refused create is never retried
  found-by: [explore, L1]
  faults: [52, 82]
  edits:
    - file: core/src/rules/grow/mod.rs
      text: |-
        let unwanted = self.change(id, |_, executor| {
            let pod_exists
      becomes: |-
        let at = if PLANTED { Time::NEVER } else { at };
        let unwanted = self.change(id, |_, executor| {
            let pod_exists

exists-is-failure:
  rule: GROW-3
  what: AlreadyExists after an unclear attempt counts as a failure
  found-by: [S7]
  faults: [57, 76]
  edits:
    - file: core/src/rules/grow/mod.rs
      text: Outcome::Exists(Some(view)) =>
      becomes: |-
        Outcome::Exists(Some(_)) if PLANTED => {
            self.on_create_failed(id, Cause::Vanished, None);
        }
        Outcome::Exists(Some(view)) =>

exists-is-success:
  rule: GROW-3
  what: AlreadyExists counts as a success even if the pod is foreign
  found-by: [L1]
  faults: [57]
  edits:
    - file: core/src/rules/grow/mod.rs
      text: if !ours {
      becomes: if !ours && !PLANTED {

in-flight-forgotten:
  rule: GROW-3
  what: applying a listing discards the creates in flight
  found-by: [explore, S1]
  faults: [31, 95]
  edits:
    - file: core/src/rules/see/list.rs
      text: |-
        Pod::Unseen { response: None } =>
      becomes: |-
        Pod::Unseen { response: None } if PLANTED => Some(Resolution::Withdrawn),
        Pod::Unseen { response: None } =>

nothing-bounds-creates:
  rule: GROW-4
  what: the number of concurrent creates is unlimited
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: let (limit, limit_reason) =
      becomes: |-
        let (batch_capacity, batch_next) = match PLANTED {
            true => (u32::MAX, None),
            false => (batch_capacity, batch_next),
        };
        let (limit, limit_reason) =
    # Creates far too many executors, but few enough to fit in memory.
    - file: core/src/rules/grow/plan.rs
      text: snapshot.limiter.limit(match growing.ramp {
      becomes: |-
        snapshot.limiter.limit(match growing.ramp {
            _ if PLANTED => 1_000,

throttle-ignored:
  rule: GROW-4
  what: a 429 does not pause writes
  found-by: [S6]
  faults: [71, 81]
  edits:
    - file: core/src/rules/grow/limiter.rs
      text: Outcome::Refused(Refusal::Throttled { retry_after_ms }) =>
      becomes: |-
        Outcome::Refused(Refusal::Throttled { .. }) if PLANTED => {}
        Outcome::Refused(Refusal::Throttled { retry_after_ms }) =>

vanished-waited-for:
  rule: GROW-5
  what: a created pod that is never seen is waited for forever
  found-by: [scenarios, L1]
  faults: [1, 74]
  edits:
    - file: core/src/rules/see/list.rs
      text: is_covered(response.revision, response.at).then_some
      becomes: (is_covered(response.revision, response.at) && !PLANTED).then_some

unseen-is-gone:
  rule: GROW-5
  what: a newly created pod that is missing from an older listing is considered gone
  found-by: [S7]
  faults: [31, 32]
  edits:
    - file: core/src/rules/see/list.rs
      text: let deleted_by_us = matches!(executor.lifecycle
      becomes: |-
        if PLANTED {
            return Some(Resolution::Gone(Some(Cause::Vanished)));
        }
        let deleted_by_us = matches!(executor.lifecycle

registered-is-there:
  rule: GROW-5
  what: a registered executor that was never seen is assumed to exist even if listings lack it
  found-by: [L1]
  faults: [2]
  edits:
    - file: core/src/rules/see/list.rs
      text: |-
        Pod::Unseen {
            response: Some(response),
        } => {
            let deleted_by_us
      becomes: |-
        Pod::Unseen { response: Some(_) } if PLANTED && executor.is_registered() => None,
        Pod::Unseen {
            response: Some(response),
        } => {
            let deleted_by_us

pod-left-behind:
  rule: GROW-6
  what: an executor that does not start in time is replaced, but its pod is not deleted
  found-by: [S1]
  faults: [51]
  edits:
    - file: core/src/reconcile/write.rs
      text: self.push_action(action, rule);
      becomes: |-
        if rule == Why::Grow6 && PLANTED {
            self.plan.withdrawn.push(*id);
            continue;
        }
        self.push_action(action, rule);

nobody-given-up:
  rule: GROW-6
  what: executors never time out during startup
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/start_deadline.rs
      text: match seen.startup_phase {
      becomes: |-
        match seen.startup_phase {
            _ if PLANTED => return StartDeadline::Unlimited,
    - file: core/src/rules/grow/start_deadline.rs
      text: let must_register =
      becomes: let must_register = !PLANTED &&

no-node-left-out:
  rule: GROW-7
  what: no node is ever avoided
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/nodes.rs
      text: if failed || refused {
      becomes: if (failed || refused) && !PLANTED {

crash-excludes-node:
  rule: GROW-7
  what: the application's own errors count against a node
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/nodes.rs
      text: Cause::OomKilled => true,
      becomes: Cause::AppFailed { .. } if PLANTED => false, Cause::OomKilled => true,

exclusion-never-lifted:
  rule: GROW-7
  what: an exclusion stays although it leaves a pod without any node
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/nodes.rs
      text: if self.excluded.is_empty() {
      becomes: if self.excluded.is_empty() || PLANTED {

failing-node-halts:
  rule: GROW-7
  what: failures on a node whose exclusion was lifted use the failure budget
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/nodes.rs
      text: was_lifted && self.are_other
      becomes: was_lifted && !PLANTED && self.are_other

taken-name-is-failure:
  rule: GROW-3
  what: a taken name is treated like any other rejection
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: if reason == NAME_TAKEN {
      becomes: if reason == NAME_TAKEN && !PLANTED {

retry-limit-ignored:
  rule: GROW-4
  what: retry delays grow beyond api_retry_max
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/limiter.rs
      text: INITIAL_RETRY_DELAY.doubled(tries, max)
      becomes: INITIAL_RETRY_DELAY.doubled(tries, if PLANTED { Span::seconds(60) } else { max })

queued-never-counted:
  rule: GROW-2
  what: max_pending_counts_queued has no effect
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: match self.config.growing.max_pending_counts_queued {
      becomes: match self.config.growing.max_pending_counts_queued && !PLANTED {

replaced-before-the-delete-is-answered:
  rule: GROW-6
  what: a pod that needs another placement is replaced while its delete may still fail
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/mod.rs
      text: self.may_still_start() &&
      becomes: self.may_still_start() && !PLANTED &&

growth-takes-the-quota:
  rule: GROW-2
  what: a group grows before another group's first executor or replacement has tried the quota
  found-by: [scenarios, L6]
  edits:
    - file: core/src/rules/grow/plan.rs
      text: if preferred.is_empty() {
      becomes: if preferred.is_empty() || PLANTED {

outage-gets-all-writes:
  rule: GROW-4
  what: after each pause, all writes are retried against an unreachable server
  found-by: [scenarios, S26]
  edits:
    - file: core/src/rules/grow/limiter.rs
      text: match self.is_unreachable {
      becomes: match self.is_unreachable && !PLANTED {

quota-turns-never-slow-down:
  rule: GROW-2
  what: the turns of preferred groups go stale while another group waits for them, so their retries never slow down
  found-by: [scenarios, S25]
  edits:
    - file: core/src/flight/rules.rs
      text: |-
        pub(crate) fn paces_quota_turns(&self) -> bool {
      becomes: |-
        pub(crate) fn paces_quota_turns(&self) -> bool {
            if PLANTED {
                return false;
            }

no-gate-window:
  rule: GROW-8
  what: a group creates all its pods although they wait at a gate
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/gate_window.rs
      text: (!is_open).then_some(room)
      becomes: (!is_open && !PLANTED).then_some(room)

gate-window-stays-closed:
  rule: GROW-8
  what: a group creates no further pod once the gate has admitted all that were waiting
  found-by: [scenarios]
  edits:
    - file: core/src/rules/grow/gate_window.rs
      text: ".map_or(BASE, |it| it.size)"
      becomes: ".map_or(if PLANTED { 0 } else { BASE }, |it| it.size)"
