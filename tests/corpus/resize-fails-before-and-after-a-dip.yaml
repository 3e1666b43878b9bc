# S6: a resize fails, memory use dips and rises again, and the next resize fails too. The second failure doubles the
# backoff. Seed 40015204.
format: 1
seed: 10186010410204873505
lasts: 550409
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":1369293383}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":20000,"call":{"fate":{"throttled":15000},"verb":"patch"}}
  - {"at":457000,"call":{"fate":"not-sent","verb":"patch"}}
  - {"at":502000,"report":{"pod":63,"report":{"metric":{"name":"memory","value":1073741824}}}}
  - {"at":513000,"report":{"pod":223,"report":{"metric":{"name":"memory","value":268435456}}}}
  - {"at":544000,"report":{"pod":50,"report":{"metric":{"name":"memory","value":5368709120}}}}
