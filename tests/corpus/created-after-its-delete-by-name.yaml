# GROW-3: the delete by name of an unclear create returns Absent, because the create takes effect after it. The pod had been
# seen by then, but was considered gone, and the shutdown left it behind. Seed 813455.
format: 1
seed: 2918091074616380446
lasts: 72786
lease: true
owner: false
config: {"engine":"none","groups":{"a":{"before_loss":true,"claims":null,"max_pending":6,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":1800000,"min_tasks":2,"on_change":false,"policy":"oldest"},"shrink":{"idle":{"timeout":60000}}}},"growing":{"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":2989324013}
cluster: {"grace":0,"latency":50,"nodes":3,"pods-per-node":110,"schedule":200,"start":8000,"stop":1000}
groups: {"a":{"sidecar":false,"target":7}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
ends-at: 8894
happenings:
  - {"at":4000,"call":{"fate":{"slow":5024},"verb":"create"}}
