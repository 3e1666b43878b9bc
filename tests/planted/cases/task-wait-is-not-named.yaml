# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 9973072775740174599
lasts: 262374
lease: true
owner: false
config: {"jitter":false,"seed":3015485220}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":2}}
engine: {"drains-after":60000,"idle":true,"long-tasks":true,"registers-after":5000,"releases-excess":false}
happenings:
  - {"at":262000,"wish":{"target":{"group":"b","target":0}}}
