# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1
lasts: 1800000
lease: true
owner: false
config: {"jitter":false}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":60000,"pod":{"fate":{"fails":1},"pod":0}}
  - {"at":120000,"pod":{"fate":{"fails":1},"pod":0}}
  - {"at":180000,"pod":{"fate":{"fails":1},"pod":0}}
  - {"at":240000,"pod":{"fate":{"fails":1},"pod":0}}
  - {"at":300000,"pod":{"fate":{"fails":1},"pod":0}}
