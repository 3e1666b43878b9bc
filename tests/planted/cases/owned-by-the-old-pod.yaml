# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 9965642050338260930
lasts: 1567160
lease: true
owner: false
config: {"jitter":false,"seed":3557485954}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"deployment","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"at":1290000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":1567000,"old-driver-pods-deleted":null}
