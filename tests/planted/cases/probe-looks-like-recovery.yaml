# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 12523450058924761564
lasts: 351250
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":8726107}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":102000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":150000,"break":"a"}
  - {"at":208000,"call":{"fate":"unauthorized","verb":"delete"}}
