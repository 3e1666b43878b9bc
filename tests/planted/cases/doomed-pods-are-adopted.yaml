# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15311441139289555759
lasts: 404315
lease: true
owner: true
config: {"jitter":false,"seed":4147273227}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"q9":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":0,"slow-collector":{"by":179808,"lasts":600000}}
  - {"at":318000,"owner-gone":15982}
