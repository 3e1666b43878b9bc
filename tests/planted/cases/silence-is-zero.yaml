# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 17197995382831595791
lasts: 146306
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2406176287}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":113000,"late-engine":{"by":12698,"lasts":299887}}
  - {"at":113000,"crash":{"back":20000,"elsewhere":false}}
