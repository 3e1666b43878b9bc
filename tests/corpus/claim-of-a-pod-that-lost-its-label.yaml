# CLAIM: the claim of a pod that lost the fleet label was given to the next executor while that pod was still in its grace
# period (S10). Found by seed 42.
format: 1
seed: 17474112673701189330
lasts: 362499
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":3,"replace":"at_once","resize":null,"roll":{"at_once":1000,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":3623854871}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":362000,"pod":{"fate":{"loses-label":23011},"pod":141}}
