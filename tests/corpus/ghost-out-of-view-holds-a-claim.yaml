# S5: a ghost that holds a claim loses the fleet label. Since no event will show its removal, its delete is repeated until
# the response says that it is gone (CLAIM). The invariant checker allowed that only for an executor's own pod. Seed
# 2258242.
format: 1
seed: 5023623159649290369
lasts: 251441
lease: true
owner: false
config: {"groups":{"b":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":null,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","roll":{"on_change":false,"policy":{"outlier":"gc"}}},"seed":2547510849,"seeing":{"check_all_containers":true,"watch_silence":75000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":146000,"call":{"fate":{"twice":67779},"verb":"create"}}
  - {"at":148000,"wish":{"target":{"group":"b","target":4}}}
  - {"at":162000,"watch-stall":null}
  - {"at":173000,"report":{"pod":221,"report":"kill"}}
  - {"at":188000,"list-partial":30}
  - {"at":209000,"call":{"fate":{"throttled":15000},"verb":"create"}}
  - {"at":213000,"call":{"fate":{"throttled":15000},"verb":"delete"}}
  - {"at":234000,"pod":{"fate":{"loses-label":null},"pod":111}}
