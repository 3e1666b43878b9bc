# S7: a pod that exceeds its own disk limit and is also evicted through the API has failed by itself, and counts as a
# failure. Seed 7004247.
format: 1
seed: 10262575683008193556
lasts: 598350
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":1143769705}
cluster: {"grace":5,"latency":5,"nodes":2,"pods-per-node":110,"schedule":1,"start":8000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1},"c":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":30000,"pod":{"fate":"event-lost","pod":156}}
  - {"at":173000,"pause":229968}
  - {"at":223000,"node-lost":{"back":8835,"node":8}}
  - {"at":271000,"pod":{"fate":{"ends":"own_disk_limit/2"},"pod":56}}
  - {"at":376000,"pod":{"fate":"evicted","pod":61}}
