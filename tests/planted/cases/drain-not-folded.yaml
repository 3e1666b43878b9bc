# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 2161003594028641530
lasts: 209282
lease: true
owner: true
config: {"jitter":false,"seed":3900923799}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":5}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":54000,"owner-gone":6434}
  - {"at":209000,"spot-wave":17060}
