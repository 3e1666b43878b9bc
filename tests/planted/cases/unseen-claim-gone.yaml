# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 13235920101231374295
lasts: 125488
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":null,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":null,"image_pull_patience":20000,"image_pull_timeout":600000,"max_in_flight":1,"max_pending":4,"start_timeout":null},"jitter":false,"other_groups":{"more_memory_timeout":60000,"roll":{"at_once":2,"every":200000,"min_tasks":1,"policy":"lowest_id"}},"seed":2860756311}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2},"c":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":29000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":29000,"wish":{"target":{"group":"c","target":1}}}
  - {"at":35000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":90000,"pod":{"fate":"completes","pod":167}}
