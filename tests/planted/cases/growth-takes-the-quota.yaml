# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7883949761020455012
lasts: 497122
lease: true
owner: false
config: {"jitter":false,"seed":2694700826}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":6},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":392000,"quota":{"lasts":239945,"pods":6}}
  - {"at":479000,"wish":{"target":{"group":"b","target":1}}}
  - {"at":482000,"pod":{"fate":"evicted","pod":25}}
