# With `engine: none`, an unexpected registration made a pending executor count as serving, and the status gave no reason
# for the shortfall (O1). Found by seed 45.
format: 1
seed: 13033459736887060137
lasts: 173660
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2258578843}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":66000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":119000,"unschedulable":169692}
  - {"at":140000,"pod":{"fate":"stranger-forces","pod":111}}
  - {"at":173000,"report":{"pod":26,"report":"registered"}}
