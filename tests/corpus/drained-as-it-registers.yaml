# S4: an executor registers and is drained at the same moment, for a rollout that allows no drain time. It must be deleted
# at once, and the drain notice already said so, but the invariant checker required a refusal. Seed 2000377, size middle.
format: 1
seed: 11177296218458261876
lasts: 98182
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":null,"max_pending":null,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"replace":"after_termination","shrink":{"idle":{"timeout":60000}}},"seed":286858732,"shrinking":{"drain_timeout":0,"max_deletes":{"every":60000,"size":2},"pending_protection":0}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":true,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":89000,"wish":{"template":{"group":"a","version":2}}}
  - {"at":94000,"wish":{"template":{"group":"a","version":0}}}
