# L4: a group that can never start has a failure budget, and the engine lifts each halt. The invariant checker allowed only
# one budget for all halts together. Seed 90529.
format: 1
seed: 13610112745199733306
lasts: 600000
lease: true
owner: false
config: {"failing":{"backoff_after":4,"backoff_first":1000,"backoff_max":60000,"backoff_window":60000,"failure_window":null,"max_failures":3,"quota_retry":2000,"quota_retry_max":30000},"jitter":false,"other_groups":{"replace":"after_termination","roll":{"at_once":2,"on_change":false,"policy":{"outlier":"gc"}}},"seed":1268464241}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":440000,"call":{"fate":{"twice":241233},"verb":"create"}}
  - {"at":535000,"break":"a"}
