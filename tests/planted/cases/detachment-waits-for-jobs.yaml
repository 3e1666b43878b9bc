# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 9002026041687329855
lasts: 789501
lease: true
owner: false
config: {"jitter":false,"seed":968157273}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
absurd: true
happenings:
  - {"admission":{"admission":{"max-deadline":30000},"lasts":1200000,"subject":"jobs"},"at":0}
