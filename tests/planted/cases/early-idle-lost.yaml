# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 4806709579021226112
lasts: 600000
lease: true
owner: false
config: {"groups":{"b":{"before_loss":false,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"replace":"after_termination","roll":{"at_once":2,"every":1800000,"min_tasks":2,"policy":{"highest":"gc"}}},"seed":3874893834}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":10,"idle":true,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":427000,"deny":{"lasts":199944,"verb":"delete"}}
  - {"at":502000,"wish":{"target":{"group":"b","target":0}}}
  - {"at":587000,"crash":{"back":20000,"elsewhere":false}}
