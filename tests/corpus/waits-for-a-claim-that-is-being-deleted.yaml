# CLAIM: without a start_timeout, pods waited forever for claims that were being deleted with their owner (L1).
format: 1
seed: 8836581570362389595
lasts: 600000
lease: true
owner: true
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":6,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"max_in_flight":8,"max_pending":8,"request_timeout":5000,"start_timeout":null},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"policy":{"outlier":"gc"}}},"seed":1795537883}
cluster: {"grace":30,"latency":5,"nodes":2,"pods-per-node":110,"schedule":1,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":18000,"second-controller":null}
  - {"at":172000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":576000,"owner-gone":9942}
