# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 5694441168488391638
lasts: 71382
lease: true
owner: false
config: {"groups":{"b":{"before_loss":false,"claims":null,"max_pending":4,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"before_loss":false,"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}}},"seed":3415151832}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":2}}
engine: {"drains-after":10,"idle":true,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":71000,"wish":{"target":{"group":"b","target":1}}}
