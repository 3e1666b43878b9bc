# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15566396104807498810
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":316578742}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":156000,"call":{"fate":{"throttled":1000},"verb":"delete"}}
  - {"at":327000,"wish":{"target":{"group":"a","target":1}}}
