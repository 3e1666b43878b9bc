# S1: an executor whose create is unanswered gets a false registration, and a listing lacks it. It is missing (END-3) and is
# replaced, but the invariant checker counted the open create. Minimized from seed 2031933, size middle.
format: 1
seed: 6780049317426812173
lasts: 120000
lease: true
owner: false
config: {"ending":{"missing_tolerance":5000},"growing":{"max_executors":2},"seed":1435237316}
cluster: {"grace":30,"latency":50,"nodes":8,"pods-per-node":110,"schedule":200,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":50000,"call":{"fate":{"lands-late":78516},"verb":"create"}}
  - {"at":60000,"wish":{"target":{"group":"a","target":5}}}
  - {"at":62000,"unknown":{"incarnation":1,"sequence":2}}
