# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7030652626873060664
lasts: 42271
lease: true
owner: false
config: {"jitter":false,"seed":2309355978}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":30000,"watch-shuffle":{"by":9125,"lasts":172200}}
  - {"at":34000,"pod":{"fate":"completes","pod":121}}
