# COST: a group that can never start waits for the spent budget, not for a probe. L4 rejected that reason.
format: 1
seed: 10811713626465875852
lasts: 7200000
lease: true
owner: false
config: {"costs":{"max_cost":9743589,"max_idle":null,"max_time":null,"on_max_idle":"suspend"},"groups":{"b":{"before_loss":true,"claims":null,"max_pending":null,"price":250000,"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":0,"every":200000,"max_unavailable":1000,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":60000,"wait_for_ready":false},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}}},"seed":827693288}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":19}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":2904000,"break":"a"}
