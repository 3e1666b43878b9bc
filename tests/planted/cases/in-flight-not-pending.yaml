# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7097770163431464784
lasts: 18
lease: true
owner: false
config: {"engine":"none","jitter":false,"other_groups":{"max_pending":2,"roll":{"on_change":false,"policy":{"highest":"gc"}}},"seed":2237304933}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings: []
