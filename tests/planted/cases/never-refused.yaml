# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 4806709579021226112
lasts: 78609
lease: true
owner: false
config: {"jitter":false,"seed":3874893834}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":53000,"late-engine":{"by":24725,"lasts":62443}}
  - {"at":53000,"crash":{"back":0,"elsewhere":false}}
  - {"at":56000,"report":{"pod":127,"report":"unhealthy"}}
