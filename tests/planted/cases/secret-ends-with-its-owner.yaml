# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 10564556838602284237
lasts: 2400000
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":989715012}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":1009000,"report":{"pod":176,"report":"release"}}
