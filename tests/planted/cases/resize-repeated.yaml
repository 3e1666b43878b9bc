# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15835052916531127458
lasts: 17766
lease: true
owner: false
config: {"engine":"none","groups":{"b":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"roll":{"at_once":2,"every":1800000,"min_tasks":1}},"seed":2620445202}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":17000,"report":{"pod":3,"report":{"metric":{"name":"memory","value":1073741824}}}}
