# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1
lasts: 200000
lease: true
owner: false
config: {"jitter":false,"seed":1}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":true}
happenings:
  - {"admission":{"admission":"refuses","lasts":150000,"subject":"secrets"},"at":10000}
  - {"at":20000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":60000,"wish":{"target":{"group":"a","target":3}}}
