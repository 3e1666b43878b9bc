# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 2154311950111229559
lasts: 58015
lease: true
owner: false
config: {"groups":{"a":{"auto_idle_timeout":true,"before_loss":false,"claims":null,"consolidate":true,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":null,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":true},"resize":{"max":null,"percent":10,"threshold":90},"roll":{"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":14894318}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":60000,"idle":true,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":54000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":58000,"wish":{"template":{"group":"a","version":2}}}
