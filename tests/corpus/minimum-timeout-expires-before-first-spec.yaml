# S6: a group's minimum_timeout expires before the engine has sent its desired state to a new driver, which then woke up in
# a busy loop. Seed 8074091.
format: 1
seed: 14730926509238095440
lasts: 376115
lease: true
owner: false
config: {"failing":{"backoff_after":4,"backoff_first":5000,"backoff_max":60000,"backoff_window":60000,"max_failures":1099511627776,"quota_retry_max":30000},"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"minimum":{"executors":3,"within":300000},"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"jitter":false,"other_groups":{"before_loss":false,"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":3185762200}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":12000,"break":"a"}
  - {"at":267000,"late-engine":{"by":55161,"lasts":190033}}
  - {"at":267000,"crash":{"back":1000,"elsewhere":false}}
