# CLAIM: without a start_timeout, a pod waited forever for a claim that had been deleted with its owner (L1).
format: 1
seed: 2875168043284467147
lasts: 600000
lease: true
owner: true
config: {"engine":"none","groups":{"b":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":"asked"}},"growing":{"max_pending":8,"request_timeout":5000,"start_timeout":null},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"policy":"lowest_id"}},"seed":2482238601}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":292000,"second-controller":null}
  - {"at":546000,"owner-gone":16998}
  - {"at":584000,"crash":{"back":0,"elsewhere":false}}
