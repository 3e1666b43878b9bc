# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18250162622082862995
lasts: 52003
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2808968575}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":47000,"wish":{"target":{"group":"c","target":0}}}
