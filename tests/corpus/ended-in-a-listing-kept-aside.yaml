# S7: with suspicious_loss at 1%, a listing that lacks one of 21 executors is set aside, along with the end that it shows
# for another executor. The next listing lacks that executor, so it is reported as gone (a bug in the invariant checker).
# Found by seed 34922.
format: 1
seed: 2961214818638771608
lasts: 2602057
lease: true
owner: false
config: {"jitter":false,"other_groups":{"roll":{"at_once":2,"policy":"lowest_id"}},"seed":1370486511,"shrinking":{"drain_timeout":60000,"pending_protection":0,"suspicious_loss":1}}
cluster: {"grace":5,"latency":50,"nodes":8,"pods-per-node":110,"schedule":16,"start":100,"stop":50}
groups: {"b":{"sidecar":true,"target":21}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":2326000,"call":{"fate":{"server-error-after":503},"verb":"lease"}}
  - {"at":2505000,"list-partial":60}
  - {"at":2519000,"outage":80151}
  - {"at":2546000,"pod":{"fate":{"fails":2},"pod":20}}
  - {"at":2558000,"pod":{"fate":"tainted","pod":200}}
