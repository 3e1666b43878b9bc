# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 13941100479307954463
lasts: 600000
lease: true
owner: false
config: {"engine":"none","groups":{"b":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1000,"min_tasks":0,"on_change":true,"policy":"lowest_id","progress_timeout":600000,"wait_for_ready":false},"shrink":"asked"}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"roll":{"policy":{"highest":"gc"}}},"seed":3727096696}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":566000,"wish":{"template":{"group":"b","version":1}}}
