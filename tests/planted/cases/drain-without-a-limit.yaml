# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15623878629763889105
lasts: 980001
lease: true
owner: false
config: {"jitter":false,"seed":4089853877}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
ends: "drain"
ends-at: 319762
happenings:
  - {"at":319000,"deny":{"lasts":1184692,"verb":"delete"}}
