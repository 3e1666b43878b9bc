# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1
lasts: 1500000
lease: true
owner: false
ends: "drain"
ends-at: 100000
config: {"jitter":false,"seed":1}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":true}
happenings:
  - {"at":90000,"deny":{"lasts":1200000,"verb":"delete"}}
