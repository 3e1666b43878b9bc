# Checker: the pool repeated its kill of an unstarted executor after the adoption, which was reported as a new kill (P1).
format: 1
seed: 13289265141403032684
lasts: 29806
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"pool":true,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"living":{"lease_duration":60000},"seed":3473099904}
cluster: {"grace":0,"latency":400,"nodes":1,"pods-per-node":110,"schedule":200,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":27000,"crash":{"back":1000,"elsewhere":false}}
