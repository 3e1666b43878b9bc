# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14451477576605288095
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":1}
cluster: {"grace":30,"latency":5,"nodes":1,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":5000,"watch-stall":null}
  - {"at":6000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":20000,"pod":{"fate":"stranger-forces","pod":0}}
