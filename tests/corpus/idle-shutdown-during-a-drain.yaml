# S4: the fleet reached `max_idle` during a drain, and `shutdown: delete` correctly deleted the draining executor. The invariant
# checker did not yet know of the shutdown at its first action. Minimized from seed 30589 of size small.
format: 1
seed: 5414975947430628309
lasts: 77905
lease: true
owner: false
config: {"costs":{"max_cost":null,"max_idle":60000,"max_time":null,"on_max_idle":{"end":"delete"}},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":1518493818}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":60000,"idle":true,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":53000,"wish":{"target":{"group":"a","target":1}}}
