# S8: a create in flight is abandoned because its claim is missing from the next incarnation's first listing (CLAIM), but
# the invariant checker still counted it as pending. Seed 199388.
format: 1
seed: 1
lasts: 60000
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":1,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"jitter":false,"seed":1}
cluster: {"grace":5,"latency":2,"nodes":3,"pods-per-node":110,"schedule":200,"start":8000,"stop":50}
groups: {"b":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":true,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":5000,"call":{"fate":{"lands-late":120000},"verb":"create"}}
  - {"at":9000,"claim-deleted":1}
  - {"at":9500,"outage":20000}
