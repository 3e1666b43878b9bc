# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 8496131463811297901
lasts: 300000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":0,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":15000},"shrink":{"idle":{"timeout":5000}}}},"growing":{"register_timeout":40000},"jitter":false,"seed":1548112174}
cluster: {"grace":0,"latency":5,"nodes":2,"pods-per-node":110,"schedule":1,"start":2000,"stop":50}
groups: {"a":{"sidecar":false,"target":4}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":260000,"crash":{"back":1000,"elsewhere":false}}
