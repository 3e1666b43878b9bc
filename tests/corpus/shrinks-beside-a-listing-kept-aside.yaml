# S4: a listing that lacked 60% of the executors was set aside (SHRINK-5), and one of those executors was correctly removed.
# The invariant checker wrongly considered them gone. Manually minimized from seed 39024.
format: 1
seed: 1
lasts: 62000
lease: false
owner: false
config: {"engine":"none","growing":{"max_in_flight":1},"jitter":false,"seed":1,"seeing":{"relist_every":60000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":13}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":30000,"list-partial":60}
  - {"at":60006,"wish":{"target":{"group":"a","target":12}}}
