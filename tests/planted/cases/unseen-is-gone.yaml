# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1747820869153130079
lasts: 27026
lease: true
owner: false
config: {"engine":"none","groups":{"b":{"before_loss":true,"claims":null,"max_pending":6,"more_memory_timeout":300000,"replace":"at_once","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":60000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"replace":"after_termination","roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":2381497668}
cluster: {"grace":30,"latency":50,"nodes":3,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":5}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":8000,"watch-expire":null}
  - {"at":13000,"report":{"pod":133,"report":"release"}}
  - {"at":25882,"watch-expire":null}
  - {"at":26992,"report":{"pod":243,"report":"kill"}}
