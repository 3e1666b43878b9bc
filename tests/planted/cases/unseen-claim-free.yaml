# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18250162622082862995
lasts: 58
lease: true
owner: false
config: {"engine":"none","groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":0,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"other_groups":{"before_loss":false,"max_pending":3,"replace":"after_termination","roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":2808968575}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings: []
