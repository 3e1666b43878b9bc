# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11178669396925567449
lasts: 600000
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3333317390}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":448000,"watch-expire":null}
  - {"at":448000,"list-partial":10}
