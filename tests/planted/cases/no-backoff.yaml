# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 13955747299637454116
lasts: 600000
lease: true
owner: false
config: {"failing":{"backoff_after":4,"max_failures":100000,"rejection_retries":3,"short_life":null},"jitter":false,"other_groups":{"before_loss":false,"more_memory_timeout":60000,"roll":{"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":3476624965}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":586000,"break":"a"}
