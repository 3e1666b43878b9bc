# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15835052916531127458
lasts: 600000
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2620445202}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":571000,"pod":{"fate":{"ends":"node_shut_down/3"},"pod":237}}
