# Bugs planted in MORE: what executors get that are made after one has run out.

nobody-made-with-more:
  rule: MORE
  what: the next have as little as the one that ran out
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/extra_resources.rs
      text: if memory.is_none() && disk.is_none() {
      becomes: if memory.is_none() && disk.is_none() || PLANTED {

more-for-ever:
  rule: MORE
  what: new executors get more though nobody was wanted meanwhile
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/desired.rs
      text: if target(spec) == 0 && (before.is_some() || spec.is_none()) {
      becomes: if target(spec) == 0 && !PLANTED && (before.is_some() || spec.is_none()) {

more-forgotten-at-a-crash:
  rule: MORE
  what: the next incarnation begins with what the template says
  found-by: [scenarios]
  edits:
    - file: core/src/snapshot/extra_resources.rs
      text: if !unwanted {
      becomes: if !unwanted && !PLANTED {
