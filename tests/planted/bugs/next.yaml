# Bugs planted in NEXT and GANG: which template new executors are made from, and groups that need several.

never-the-next-best:
  rule: NEXT
  what: a template whose executors find no node stays in use
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/fallbacks.rs
      text: templates.pass_over(now, index, Lack::NoNode);
      becomes: |-
        if !PLANTED {
            templates.pass_over(now, index, Lack::NoNode);
        }

never-the-first-again:
  rule: NEXT
  what: what was passed over is not tried again
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/fallbacks.rs
      text: probes.min().filter(|_| self.probe.is_none())
      becomes: probes.min().filter(|_| self.probe.is_none() && !PLANTED)

all-try-at-once:
  rule: NEXT
  what: all new executors try the first template again, and not one
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/grow.rs
      text: if nth + 1 < demand.allocated { template } else { last }
      becomes: if nth + 1 < demand.allocated && !PLANTED { template } else { last }

one-wave-is-many:
  rule: NEXT
  what: executors that are taken back together count as taken back again and again
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/fallbacks.rs
      text: now.since(at) < window && created_at < at.into()
      becomes: now.since(at) < window && created_at < at.into() && !PLANTED

half-a-gang-stays:
  rule: GANG
  what: a group that has too few executors keeps them
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/gang.rs
      text: if since.age(now) >= minimum.within {
      becomes: if since.age(now) >= minimum.within && !PLANTED {

one-loss-ends-the-gang:
  rule: GANG
  what: the time below the minimum goes on though it was reached in between
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/gang.rs
      text: (None, _) => gang.below_minimum_since = None,
      becomes: |-
        (None, _) => {
            if !PLANTED {
                gang.below_minimum_since = None;
            }
        }

pause-ends-at-a-crash:
  rule: GANG
  what: a group that waits to begin again does so as soon as there is another controller
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/extra_resources.rs
      text: state.gang = Gang::restore(self.now, memory);
      becomes: if !PLANTED { state.gang = Gang::restore(self.now, memory); }

a-queue-is-no-node:
  rule: NEXT
  what: who waits in a queue gives way to the next best, and loses its place
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/record/start_deadline.rs
      text: let queued = self.is_queued() && !group.fallbacks_when_queued;
      becomes: let queued = self.is_queued() && !group.fallbacks_when_queued && !PLANTED;

a-queue-has-too-few:
  rule: GANG
  what: a group that waits in a queue is given up, and loses its places
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/gang.rs
      text: tally.queued > 0 && tally.queued == pods
      becomes: tally.queued > 0 && tally.queued == pods && !PLANTED
