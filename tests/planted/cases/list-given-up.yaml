# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16719699117702879214
lasts: 600000
lease: false
owner: false
config: {"jitter":false,"seed":2033504814}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":60000,"idle":false,"registers-after":5000,"releases-excess":true}
ends: "drain"
ends-at: 244956
happenings:
  - {"at":313000,"call":{"fate":"request-lost","verb":"list"}}
