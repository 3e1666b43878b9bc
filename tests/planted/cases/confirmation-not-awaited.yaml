# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7588907647906711163
lasts: 76262
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":1},"max_surge":{"percent":25},"max_unavailable":{"percent":25},"min_ready":5000,"previous_template":0,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":3540912888}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":60000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":63000,"node-drain":{"lasts":117174,"node":11}}
