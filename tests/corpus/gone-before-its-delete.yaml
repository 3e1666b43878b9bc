# SEE-2: the delete of a pod that had lost the fleet label twice returned that the pod was gone, and the controller forgot
# everything about it. A replayed older event made it a ghost again, and it was deleted a second time (S13).
format: 1
seed: 1
lasts: 60000
lease: true
owner: false
config: {"engine":"none","jitter":false}
cluster: {"grace":30,"latency":2,"nodes":1,"pods-per-node":110,"schedule":16,"start":1000,"stop":2000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":19000,"call":{"fate":{"slow":6000},"verb":"delete"}}
  - {"at":20000,"pod":{"fate":{"loses-label":1000},"pod":0}}
  - {"at":22000,"pod":{"fate":{"loses-label":null},"pod":0}}
  - {"at":23000,"pod":{"fate":"stranger-forces","pod":0}}
  - {"at":40000,"watch-replay":20}
