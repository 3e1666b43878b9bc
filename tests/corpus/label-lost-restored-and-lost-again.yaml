# SEE-4: the failed delete of a pod that lost the fleet label, regained it and lost it again was retried without a delay
# (S6).
format: 1
seed: 1043595803836775753
lasts: 120932
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":153875839}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":32000,"watch-shuffle":{"by":17274,"lasts":259856}}
  - {"at":60000,"pod":{"fate":{"loses-label":26137},"pod":186}}
  - {"at":71000,"call":{"fate":{"lands-late":80971},"verb":"delete"}}
  - {"at":92000,"pod":{"fate":{"loses-label":8946},"pod":74}}
