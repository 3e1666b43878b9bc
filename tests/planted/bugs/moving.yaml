# Bugs planted in MOVE: workers on nodes that are about to be drained.

displaced-goes-first:
  rule: MOVE
  what: a displaced worker is told to stop before its replacement is available
  found-by: [S16, scenarios]
  edits:
    - file: core/src/reconcile/displaced.rs
      text: let stays = needed > 0 &&
      becomes: let stays = needed > 0 && !PLANTED &&

displaced-waits-forever:
  rule: MOVE
  what: busy_timeout does not end the wait for a replacement
  found-by: [scenarios]
  edits:
    - file: core/src/reconcile/displaced.rs
      text: workers.and_then(|workers| workers.busy_timeout);
      becomes: workers.and_then(|workers| workers.busy_timeout).filter(|_| !PLANTED);
