# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11302938672990147763
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":3574240180}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":268000,"pod":{"fate":{"finalizer":259594},"pod":135}}
  - {"at":280000,"pod":{"fate":"out-of-memory","pod":53}}
  - {"at":378000,"pod":{"fate":"event-lost","pod":187}}
