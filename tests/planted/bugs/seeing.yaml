# Bugs planted in SEE: the known state of the pods, and how it is kept current.

containers-unread:
  rule: SEE-1
  what: container statuses are ignored
  found-by: [scenarios]
  edits:
    - file: core/src/rules/see/classify.rs
      text: let main_ended =
      becomes: |-
        if PLANTED && view.phase == Phase::Running {
            return None;
        }
        let main_ended =

first-to-run:
  rule: SEE-1
  what: only the first executor of a group that is seen running is recorded as running
  found-by: [scenarios]
  edits:
    - file: core/src/rules/see/observe.rs
      text: let class = match before {
      becomes: |-
        let runs = |reducer: &Self| {
            let facts = reducer.groups.get(&executor.group);
            facts.is_some_and(|facts| facts.tally.count_of(Class::Running) > 0)
        };
        let class = if PLANTED && class == Class::Running && runs(self) {
            Class::Pending
        } else {
            class
        };
        let class = match before {

by-arrival:
  rule: SEE-2
  what: events are applied in arrival order, not by revision
  found-by: [scenarios, S13]
  faults: [12]
  edits:
    - file: core/src/rules/see/matching.rs
      text: let is_stale = match &executor.pod {
      becomes: |-
        let is_stale = match &executor.pod {
            Pod::Seen(_) if same_uid && PLANTED => false,

stale-listing:
  rule: SEE-2
  what: a listing from a lagging replica is applied
  found-by: [S13]
  faults: [12, 90, 91]
  edits:
    - file: core/src/rules/see/list.rs
      text: = is_stale && !replaced;
      becomes: = is_stale && !replaced && !PLANTED;

absent-is-gone:
  rule: SEE-2
  what: a pod that is missing from a listing is considered gone although it was seen after that listing
  found-by: [S7]
  faults: [3, 92]
  edits:
    - file: core/src/rules/see/list.rs
      text: (seen.revision <= revision)
      becomes: (seen.revision <= revision || PLANTED)

deleted-by-name:
  rule: SEE-3
  what: pods are deleted by name alone, whichever pod has the name by then
  found-by: [S4]
  faults: [90]
  edits:
    - file: core/src/reconcile/write.rs
      text: match (kind, executor.uid().cloned()) {
      becomes: |-
        match (
            kind,
            executor.uid().filter(|_| kind != WriteKind::Delete || !PLANTED).cloned(),
        ) {

ghosts-let-be:
  rule: SEE-3
  what: ghosts are not deleted
  found-by: [scenarios, S2]
  faults: [57, 76, 97]
  edits:
    - file: core/src/rules/see/observe.rs
      text: self.add_orphan(id, view, OrphanKind::Ghost);
      becomes: |-
        if !PLANTED {
            self.add_orphan(id, view, OrphanKind::Ghost);
        }
    - file: core/src/rules/see/observe.rs
      text: PodMatch::Ghost => self.add_orphan(id, view, OrphanKind::Ghost),
      becomes: |-
        PodMatch::Ghost if PLANTED => {}
        PodMatch::Ghost => self.add_orphan(id, view, OrphanKind::Ghost),

other-uid-is-ours:
  rule: SEE-3
  what: another pod with an executor's name is mistaken for the executor's pod
  found-by: [S3]
  faults: [85]
  edits:
    - file: core/src/rules/see/matching.rs
      text: |-
        false => PodMatch::NameReused
      becomes: |-
        false if PLANTED => PodMatch::Executor,
        false => PodMatch::NameReused

never-removed:
  rule: SEE-4
  what: only events remove pods, listings never do
  found-by: [L2]
  faults: [36, 44, 84]
  edits:
    - file: core/src/rules/see/list.rs
      text: |-
        Pod::Gone => None,
            Pod::Seen(seen) =>
      becomes: |-
        Pod::Gone => None,
            Pod::Seen(_) if PLANTED => None,
            Pod::Seen(seen) =>

no-doubt:
  rule: SEE-4
  what: no periodic relist happens, and no watch is resumed
  found-by: [scenarios]
  edits:
    - file: core/src/rules/see/list_watch.rs
      text: every.map(|every|
      becomes: every.filter(|_| !PLANTED).map(|every|
    - file: core/src/rules/see/list_watch.rs
      text: .filter(|_| self.watch.is_some() || !self.list_due)
      becomes: .filter(|_| self.watch.is_some() || !self.list_due).filter(|_| !PLANTED)
    - file: core/src/rules/see/list_watch.rs
      text: '&& !must_list'
      becomes: '&& !must_list && !(PLANTED && self.next_request > RequestId(2))'

never-reopened:
  rule: SEE-4
  what: a watch that has ended is never reopened
  found-by: [L1]
  faults: [11, 58, 83]
  edits:
    - file: core/src/rules/see/list_watch.rs
      text: self.watch_tries = self.watch_tries.saturating_add(1);
      becomes: |-
        self.watch_tries = self.watch_tries.saturating_add(1);
        if PLANTED {
            self.watch_after = Time::NEVER;
        }

list-given-up:
  rule: SEE-4
  what: a failed listing is never retried
  found-by: [L1]
  faults: [67, 75]
  edits:
    - file: core/src/rules/see/list_watch.rs
      text: self.list_after = at.after(delay);
      becomes: self.list_after = if PLANTED { Time::NEVER } else { at.after(delay) };

renewal-is-life:
  rule: SEE-4
  what: a lease renewal counts as activity on the watch
  found-by: [L1]
  faults: [77]
  edits:
    - file: core/src/rules/see/list_watch.rs
      text: |-
        self.list_after = self.list_after.min(at);
        self.watch_after
      becomes: |-
        if PLANTED && let Some(open) = &mut self.watch {
            open.last_activity = at;
        }
        self.list_after = self.list_after.min(at);
        self.watch_after

outside-jitter:
  rule: SEE-4
  what: jitter comes from a source that is not in the flight record
  found-by: [S12]
  edits:
    - file: core/src/rules/see/list_watch.rs
      text: config.seed ^ self.jitter_counter
      becomes: |-
        config.seed ^ self.jitter_counter ^ if PLANTED {
            static CALLS: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(1);
            CALLS.fetch_add(1, std::sync::atomic::Ordering::Relaxed)
        } else {
            0
        }

delete-repeated:
  rule: SEE-5
  what: a successful delete is sent repeatedly
  found-by: [scenarios, S6]
  faults: [14]
  edits:
    - file: core/src/rules/see/responses.rs
      text: let write = match outcome {
      becomes: |-
        let write = match outcome {
            Outcome::Done { .. } if PLANTED => sent.retry_at(now.after(crate::rules::grow::limiter::INITIAL_RETRY_DELAY)),

delete-forgotten:
  rule: SEE-5
  what: a failed delete is treated as successful
  found-by: [S2]
  faults: [55, 62]
  edits:
    - file: core/src/rules/see/responses.rs
      text: Outcome::Absent if in_flight.precondition == Precondition::Name
      becomes: |-
        Outcome::Refused(_) | Outcome::Unclear(_) if kind == WriteKind::Delete && PLANTED => {
            Write::Acknowledged { kind, at: Time::NEVER, revision: None }
        }
        Outcome::Absent if in_flight.precondition == Precondition::Name

altered-pod-ignored:
  rule: SEE-4
  what: a pod that is stored without its labels is taken for a foreign pod, and leaks
  found-by: [scenarios]
  edits:
    - file: core/src/rules/see/altered.rs
      text: view.age_ms <= max_age(at))
      becomes: view.age_ms <= max_age(at)) && !PLANTED

unreachable-is-ready:
  rule: SEE-1
  what: an executor on an unreachable node counts as ready
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/record/mod.rs
      text: _ if self.is_unreachable() => false,
      becomes: _ if self.is_unreachable() && !PLANTED => false,
