# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7797647664881514453
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":201988994}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":446000,"deny":{"lasts":249768,"verb":"lease"}}
  - {"at":507000,"pod":{"fate":"restarts","pod":15}}
