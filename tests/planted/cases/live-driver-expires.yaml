# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 5738020935003828380
lasts: 363501
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2782533129}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
absurd: true
happenings:
  - {"admission":{"admission":{"time-to-live":30000},"lasts":965582,"subject":"jobs"},"at":147000}
  - {"at":261000,"credentials-expire":996040}
