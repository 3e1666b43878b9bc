# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6618439137398904607
lasts: 1013473
lease: true
owner: false
config: {"jitter":false,"seed":3066258095}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":{"quota":1},"lasts":1098007,"subject":"secrets"},"at":305000}
  - {"at":332000,"gated":4194832}
  - {"at":584000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":852000,"crash":{"back":1000,"elsewhere":true}}
