# S7: while a standby waited for the lease, an executor's pod was deleted and a late copy of its create produced another
# pod. The controller adopts the second pod, so the end of the first is not this executor's end. Seed 480000.
format: 1
seed: 6195887748612646969
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":1780305451}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0},"b":{"sidecar":true,"target":4}}
engine: {"drains-after":2000,"idle":true,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":51000,"pause":309948}
  - {"at":63000,"call":{"fate":{"twice":146551},"verb":"create"}}
  - {"at":68000,"call":{"fate":{"twice":123930},"verb":"create"}}
  - {"at":209000,"pod":{"fate":"tainted","pod":211}}
  - {"at":210000,"pod":{"fate":"tainted","pod":53}}
  - {"at":270000,"pod":{"fate":"tainted","pod":106}}
  - {"at":284000,"stranger":{"executor":{"ahead":-1,"group":"b","sequence":1000129}}}
  - {"at":325000,"crash-at-effect":{"after":true,"back":20000,"nth":4}}
  - {"at":345000,"second-controller":null}
  - {"at":355000,"call":{"fate":"quota-race","verb":"create"}}
  - {"at":358000,"wish":{"target":{"group":"b","target":0}}}
  - {"at":363000,"call":{"fate":"quota-race","verb":"create"}}
  - {"at":365000,"report":{"pod":36,"report":"release"}}
  - {"at":476000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":476000,"wish":{"target":{"group":"b","target":4}}}
  - {"at":477000,"outage":142327}
  - {"at":563000,"pod":{"fate":"tainted","pod":38}}
