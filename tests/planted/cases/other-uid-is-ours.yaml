# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 10323127285474974056
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":3738333517}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":1},"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":367000,"break":"a"}
  - {"at":467000,"call":{"fate":{"twice":58132},"verb":"create"}}
  - {"at":493000,"watch-expire":null}
  - {"at":500000,"unschedulable":217401}
  - {"at":560000,"second-owner":25342}
  - {"at":567000,"watch-stall":null}
