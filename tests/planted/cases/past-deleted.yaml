# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 244111046096574977
lasts: 286041
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2539004224}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":4}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
ends-at: 283747
happenings:
  - {"at":232000,"crash-at-effect":{"after":true,"back":20000,"nth":3}}
  - {"at":253000,"call":{"fate":{"server-error":503},"verb":"delete"}}
