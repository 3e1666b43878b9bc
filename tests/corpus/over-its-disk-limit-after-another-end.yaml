# S7: a pod whose container was lost is evicted for its own disk limit before it is observed, so only the eviction is
# visible. Seed 8008467.
format: 1
seed: 14515328671127575295
lasts: 464848
lease: true
owner: false
config: {"jitter":false,"seed":1581652090}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":172000,"wish":{"target":{"group":"c","target":1}}}
  - {"at":401000,"watch-stall":null}
  - {"at":405000,"pause":166850}
  - {"at":449000,"pod":{"fate":{"ends":"container_lost/1"},"pod":79}}
  - {"at":450000,"pod":{"fate":{"ends":"own_disk_limit/3"},"pod":196}}
