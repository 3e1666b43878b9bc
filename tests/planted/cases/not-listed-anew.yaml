# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 4132599722222246231
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":3731038082}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":291000,"pause":177262}
  - {"at":342000,"second-controller":null}
  - {"at":348000,"wish":{"suspend":true}}
  - {"at":469000,"pause":211578}
