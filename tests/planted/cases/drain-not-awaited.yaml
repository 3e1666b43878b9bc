# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14409056698356821792
lasts: 207871
lease: true
owner: false
config: {"jitter":false,"seed":2253052747}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":206000,"wish":{"template":{"group":"b","version":1}}}
