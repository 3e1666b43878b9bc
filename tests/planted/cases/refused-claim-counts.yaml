# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15030175224579354837
lasts: 600000
lease: false
owner: false
config: {"groups":{"c":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":"oldest","progress_timeout":60000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"roll":{"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":2098686640}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":364000,"outage":97447}
  - {"at":382000,"wish":{"target":{"group":"c","target":3}}}
