# A fleet of 37 that may remove one executor every ten minutes (SHRINK-5) takes five hours to shrink to 7. That is not a
# failure to converge.
format: 1
seed: 6007137797804750811
lasts: 2400000
lease: true
owner: false
config: {"engine":"none","jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","roll":{"at_once":2}},"seed":287740756,"shrinking":{"max_deletes":{"every":600000,"size":1},"pending_protection":0}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":37}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":2398000,"wish":{"target":{"group":"a","target":7}}}
