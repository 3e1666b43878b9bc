# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6927700397366975536
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":1197543484}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":385000,"quota":{"lasts":130182,"pods":0}}
  - {"at":479000,"pod":{"fate":"stranger-deletes","pod":208}}
  - {"at":488000,"pause":30421}
