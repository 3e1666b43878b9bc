# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 2033403117774889933
lasts: 120076
lease: true
owner: false
config: {"jitter":false,"seed":798301035}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":4}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "drain"
ends-at: 97747
happenings:
  - {"at":77000,"crash-at-effect":{"after":true,"back":20000,"nth":2}}
  - {"at":100000,"lease-taken":0}
