# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11953327666158410262
lasts: 2400000
lease: true
owner: false
config: {"jitter":false,"seed":776056192}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":60000,"idle":true,"long-tasks":true,"registers-after":1000,"releases-excess":true}
protections: {"annotations":true,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings: []
