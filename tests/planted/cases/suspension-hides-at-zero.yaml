# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 3766508617833746377
lasts: 235538
lease: true
owner: false
config: {"jitter":false,"seed":4238743708}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":118000,"wish":{"suspend":true}}
