# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14370915965959607376
lasts: 352350
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":254902707}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":103000,"never-ready":858870}
  - {"at":312000,"wish":{"target":{"group":"a","target":6}}}
  - {"at":352000,"wish":{"target":{"group":"a","target":4}}}
