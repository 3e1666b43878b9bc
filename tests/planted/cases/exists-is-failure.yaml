# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 12124399040590756293
lasts: 392205
lease: true
owner: false
config: {"jitter":false,"seed":9557011}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":231000,"pod":{"fate":{"ends":"node_silent/1"},"pod":66}}
  - {"at":231000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":297000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":306000,"watch-slow":{"by":3629,"lasts":120000}}
