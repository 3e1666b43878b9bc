# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11212800526642503585
lasts: 21217
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"pool":true,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":2298355701}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":21000,"pod":{"fate":"completes","pod":209}}
