# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 9423443138305963211
lasts: 273186
lease: true
owner: false
config: {"groups":{"c":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":200000,"max_unavailable":0,"min_tasks":2,"on_change":false,"policy":"lowest_id","progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"roll":{"at_once":2},"shrink":{"idle":{"timeout":5000}}},"seed":1422058604}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":117000,"wish":{"target":{"group":"c","target":1}}}
  - {"at":127000,"call":{"fate":{"server-error-after":500},"verb":"create"}}
  - {"at":247000,"watch-shuffle":{"by":6780,"lasts":184187}}
  - {"at":260000,"pod":{"fate":"stranger-forces","pod":159}}
