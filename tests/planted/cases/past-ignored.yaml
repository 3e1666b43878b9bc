# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18250162622082862995
lasts: 478800
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2808968575}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":194000,"lease-taken":0}
  - {"at":389000,"stranger":{"executor":{"ahead":-1,"group":"a","sequence":1000235}}}
  - {"at":471000,"wish":{"target":{"group":"a","target":2}}}
