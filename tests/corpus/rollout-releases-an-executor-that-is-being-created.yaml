# A rollout released an executor whose create was in flight, and its replacement exceeded max_pending before the delete was issued (S8).
format: 1
seed: 11066042193013529411
lasts: 139670
lease: true
owner: false
config: {"engine":"none","groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":1,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1000,"min_tasks":0,"on_change":true,"policy":"lowest_id","progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"on_change":false,"policy":"lowest_id"}},"seed":3832065950}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":71000,"call":{"fate":{"slow":21126},"verb":"create"}}
  - {"at":132000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":139000,"wish":{"template":{"group":"a","version":2}}}
