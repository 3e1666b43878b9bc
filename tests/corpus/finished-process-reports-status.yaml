# O1: a process that had finished while a newer process was running reported its last status after it was considered dead (a
# simulator bug). Found by seed 25356.
format: 1
seed: 6370115243546736150
lasts: 408460
lease: true
owner: false
config: {"jitter":false,"living":{"lease_duration":60000},"other_groups":{"roll":{"policy":{"outlier":"gc"}}},"seed":1160752998}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "leave"
ends-at: 408459
happenings:
  - {"at":320000,"late-engine":{"by":6290,"lasts":267199}}
  - {"at":350000,"owner-gone":3171}
  - {"at":405000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":405000,"crash":{"back":0,"elsewhere":false}}
