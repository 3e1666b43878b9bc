# Bugs planted in MORE: larger executors after one has run out of memory or disk.

nobody-made-with-more:
  rule: MORE
  what: new executors get no more resources than the executor that ran out
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/extra_resources.rs
      text: if memory.is_none() && disk.is_none() {
      becomes: if memory.is_none() && disk.is_none() || PLANTED {

more-for-ever:
  rule: MORE
  what: new executors keep the increased size after the target was 0
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/desired.rs
      text: if target(spec) == 0 && (before.is_some() || spec.is_none()) {
      becomes: if target(spec) == 0 && !PLANTED && (before.is_some() || spec.is_none()) {

more-forgotten-at-a-crash:
  rule: MORE
  what: the next incarnation starts again with the template's size
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/extra_resources.rs
      text: if !unwanted {
      becomes: if !unwanted && !PLANTED {
