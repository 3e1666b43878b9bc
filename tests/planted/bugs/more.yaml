# Bugs planted in MORE: larger executors after one has run out of memory or disk.

nobody-made-with-more:
  rule: MORE
  what: new executors get no more resources than the executor that ran out
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/mod.rs
      text: if memory.is_none() && disk.is_none() {
      becomes: if memory.is_none() && disk.is_none() || PLANTED {

more-for-ever:
  rule: MORE
  what: new executors keep the increased size after the target was 0
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/change/desired.rs
      text: if target(spec) == 0 && (before.is_some() || spec.is_none()) {
      becomes: if target(spec) == 0 && !PLANTED && (before.is_some() || spec.is_none()) {

size-for-all-ends-at-target-0:
  rule: MORE
  what: with more_memory_for_all, a target of 0 resets the size
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/mod.rs
      text: self.grant.memory.filter(|_| is_for_all);
      becomes: self.grant.memory.filter(|_| is_for_all && !PLANTED);

more-forgotten-at-a-crash:
  rule: MORE
  what: the next incarnation starts again with the template's size
  found-by: [scenarios]
  edits:
    - file: core/src/rules/live/checkpoint.rs
      text: if !unwanted {
      becomes: if !unwanted && !PLANTED {

running-executors-stay-small:
  rule: MORE
  what: with more_memory_for_all, running executors are not resized
  found-by: [scenarios]
  edits:
    - file: core/src/rules/size/mod.rs
      text: by_usage.max(extra.min_memory)?
      becomes: by_usage.max(extra.min_memory.filter(|_| !PLANTED))?

new-template-starts-small:
  rule: MORE
  what: with more_memory_for_all, a new template resets the size
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/mod.rs
      text: "memory: self.memory_for_all(group_config),"
      becomes: "memory: self.memory_for_all(group_config).filter(|_| !PLANTED),"

repeated-oom-report-counts:
  rule: MORE
  what: a repeated report of the same oom_kills raises the size again
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/mod.rs
      text: if count > executor.metric(name).unwrap_or(0) {
      becomes: if count > executor.metric(name).filter(|_| !PLANTED).unwrap_or(0) {

rejected-size-is-kept:
  rule: MORE
  what: a group keeps asking for a size that the server rejects
  found-by: [scenarios]
  edits:
    - file: core/src/rules/fail/hold.rs
      text: "&& self.refuse_rejected_memory(id, message)"
      becomes: "&& !PLANTED && self.refuse_rejected_memory(id, message)"

size-over-quota-is-kept:
  rule: MORE
  what: a group keeps asking for a size that exceeds the quota
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/refused.rs
      text: ".filter(|_| !lacks_another_resource)"
      becomes: ".filter(|_| !lacks_another_resource && !PLANTED)"

size-is-undone-under-a-stopping-sidecar:
  rule: MORE
  what: a group gives up a size although a sidecar is about to free the quota for it
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/refused.rs
      text: "self.is_finished() && self.seen()"
      becomes: "!PLANTED && self.is_finished() && self.seen()"

size-is-undone-before-the-quota-is-updated:
  rule: MORE
  what: a group gives up a size at the first refusal after a pod has freed quota
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/refused.rs
      text: "|at| at.max(since)"
      becomes: "|at| if PLANTED { since } else { at.max(since) }"

unscheduled-size-is-kept:
  rule: MORE
  what: a group keeps asking for a size that gets no node
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/change/mod.rs
      text: "if memory_deadline.is_some_and(|until| until <= self.now) {"
      becomes: "if memory_deadline.is_some_and(|until| until <= self.now) && !PLANTED {"

adopted-larger-pod-waits-for-ever:
  rule: MORE
  what: a larger pod of an earlier incarnation waits for a node indefinitely
  found-by: [scenarios]
  edits:
    - file: core/src/rules/more/refused.rs
      text: "self.adopted || self.granted_at().is_some();"
      becomes: "self.adopted && !PLANTED || self.granted_at().is_some();"

deferred-resize-is-kept:
  rule: SIZE
  what: a resize that the node does not grant keeps using quota
  found-by: [scenarios]
  edits:
    - file: core/src/rules/size/mod.rs
      text: "group.more_memory_for_all && group.more_memory_timeout.is_some()"
      becomes: "group.more_memory_for_all && group.more_memory_timeout.is_some() && !PLANTED"

size-given-up-early:
  rule: MORE
  what: a larger executor waits for a node only for a third of its timeout
  found-by: [scenarios, S14]
  edits:
    - file: core/src/rules/more/refused.rs
      text: let own = seen.created_at.after(timeout);
      becomes: let own = seen.created_at.after(if PLANTED { Span(timeout.0 / 3) } else { timeout });

template-size-is-replaced:
  rule: MORE
  what: in a group that can grow, a pod of the template's size is replaced because it has no node
  found-by: [S4]
  edits:
    - file: core/src/rules/more/refused.rs
      text: let may_be_larger = self.adopted ||
      becomes: let may_be_larger = PLANTED || self.adopted ||
