# S27: the Lease no longer names the earlier driver's pod that owns an executor. The list shows that owner, so the executor is moved. Seed 9901691.
format: 1
seed: 287064792211555600
lasts: 1793317
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":1000,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":false},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"other_groups":{"max_pending":2,"replace":"after_termination","roll":{"on_change":false,"policy":{"highest":"gc"}}},"seed":1459475212,"seeing":{"relist_every":60000,"watch_silence":75000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"deployment","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
absurd: true
happenings:
  - {"at":592000,"crash-at-effect":{"after":true,"back":20000,"nth":3}}
  - {"at":603000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":656000,"second-owner":219174}
  - {"at":672000,"list-partial":60}
  - {"at":684000,"crash":{"back":0,"elsewhere":true}}
  - {"at":1793000,"old-driver-pods-deleted":null}
