# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6183758542398963666
lasts: 30135
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3633334616}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":true,"target":5}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":5000,"stranger":{"malformed":"x"}}
  - {"at":7000,"stranger":{"name":1}}
  - {"at":18000,"pod":{"fate":"completes","pod":95}}
