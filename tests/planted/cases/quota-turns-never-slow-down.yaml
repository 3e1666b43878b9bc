# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1
lasts: 19334
lease: true
owner: false
config: {"growing":{"max_in_flight":1},"jitter":false}
cluster: {"grace":30,"latency":1000,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2},"b":{"sidecar":false,"target":1},"c":{"sidecar":false,"target":1},"d":{"sidecar":false,"target":1},"e":{"sidecar":false,"target":1},"f":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":0,"quota":{"lasts":180000,"pods":1}}
