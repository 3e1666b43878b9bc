# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1053438815536691543
lasts: 907815
lease: true
owner: false
config: {"jitter":false,"seed":2337028332}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"at":510000,"break":"a"}
