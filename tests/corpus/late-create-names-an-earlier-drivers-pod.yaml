# S27: an earlier driver's create arrives after the move, with that driver's pod as the owner. The next list leads to another move. Seed 9905942.
format: 1
seed: 3339087034535647212
lasts: 1543429
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":904352295}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"job","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":"refuses","lasts":304454,"subject":"jobs"},"at":503000}
  - {"at":545000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":808000,"call":{"fate":{"twice":227775},"verb":"create"}}
  - {"at":843000,"crash-at-effect":{"after":false,"back":20000,"nth":2}}
  - {"at":1072000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":1086000,"pod":{"fate":{"ends":"disrupted/1"},"pod":133}}
  - {"at":1209000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":1223000,"sidecar":{"exit_code":1,"pod":242}}
  - {"at":1543000,"old-driver-pods-deleted":null}
