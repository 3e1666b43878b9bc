# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 9002026041687329855
lasts: 2400000
lease: true
owner: false
config: {"jitter":false,"seed":968157273}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
ends: "leave"
absurd: true
happenings: []
