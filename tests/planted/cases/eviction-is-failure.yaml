# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 13085433639848835036
lasts: 333204
lease: true
owner: false
config: {"jitter":false,"seed":3897368911}
cluster: {"grace":5,"latency":50,"nodes":1,"pods-per-node":110,"schedule":200,"start":2000,"stop":10000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":278000,"node-lost":{"back":144217,"node":4}}
