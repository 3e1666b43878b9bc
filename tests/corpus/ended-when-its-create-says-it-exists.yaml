# S4: the response to a retried create shows that the pod has ended or is terminating. That is the first observation of the
# pod (GROW-3), but the invariant checker ignored it. Minimized from seed 2057970.
format: 1
seed: 11875655873744811020
lasts: 14000
lease: true
owner: false
config: {"jitter":false,"seed":647219068}
cluster: {"grace":30,"latency":50,"nodes":3,"pods-per-node":110,"schedule":200,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":8000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":9000,"watch-slow":{"by":3000,"lasts":5000}}
  - {"at":10000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":10900,"pod":{"fate":"stranger-deletes","pod":0}}
