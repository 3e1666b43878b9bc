# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1
lasts: 405008
lease: true
owner: false
config: {"jitter":false}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":0,"rejecting":900000}
