# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6718751103090201147
lasts: 293410
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3698035378}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":283000,"outage":144319}
  - {"at":293000,"wish":{"target":{"group":"a","target":5}}}
