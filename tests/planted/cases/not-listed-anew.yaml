# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1106102822382715830
lasts: 600000
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3978574441}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":422000,"stranger":{"executor":{"ahead":-1,"group":"b","sequence":1000936}}}
  - {"at":432000,"deny":{"lasts":254613,"verb":"lease"}}
  - {"at":569000,"wish":{"target":{"group":"b","target":2}}}
