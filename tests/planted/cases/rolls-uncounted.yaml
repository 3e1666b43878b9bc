# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1653499208671112663
lasts: 371930
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2816982738}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":371000,"wish":{"template":{"group":"a","version":1}}}
