# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6437671375078056605
lasts: 179950
lease: true
owner: false
config: {"jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","roll":{"policy":"lowest_id"}},"seed":3086460652,"seeing":{"check_all_containers":true,"relist_every":60000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":35000,"pull-error":{"lasts":179247,"percent":30}}
  - {"at":38000,"list-partial":60}
