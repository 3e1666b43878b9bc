# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14900618436783953609
lasts: 2400000
lease: true
owner: false
config: {"jitter":false,"seed":719807468}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":"fails","lasts":1200000,"subject":"anchors"},"at":983000}
  - {"at":1212000,"crash":{"back":1000,"elsewhere":true}}
