# SEE-4: an unlabeled pod that regained and lost the fleet label was taken for gone, and leaked (S2).
format: 1
seed: 13128171711312910450
lasts: 275099
lease: true
owner: false
config: {"jitter":false,"seed":4248142436}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":40000,"labels-replaced":289064}
  - {"at":167000,"wish":{"target":{"group":"b","target":1}}}
  - {"at":184000,"deny":{"lasts":142920,"verb":"delete"}}
  - {"at":253000,"pod":{"fate":{"loses-label":18709},"pod":136}}
  - {"at":275000,"pod":{"fate":{"loses-label":null},"pod":236}}
