# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16491125428735061542
lasts: 240389
lease: true
owner: false
config: {"groups":{"c":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":2,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":60000,"wait_for_ready":true},"shrink":"asked"}},"growing":{"api_retry_max":2000,"avoid_nodes":{"after":2,"lasts":60000,"most":2,"within":60000},"avoided_node_timeout":0,"image_pull_timeout":600000,"max_in_flight":1,"register_timeout":60000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}}},"seed":3134600666,"seeing":{"relist_every":60000,"watch_silence":75000}}
cluster: {"grace":5,"latency":50,"nodes":2,"pods-per-node":110,"schedule":16,"start":8000,"stop":50}
groups: {"b":{"sidecar":false,"target":2},"c":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":17000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":34000,"wish":{"suspend":true}}
  - {"at":121000,"stranger":{"name":2}}
  - {"at":131000,"wish":{"suspend":false}}
  - {"at":135000,"stranger":{"name":2}}
  - {"at":161000,"pull-error":{"lasts":124168,"percent":100}}
  - {"at":168000,"report":{"pod":94,"report":"release"}}
  - {"at":179000,"crash":{"back":1000,"elsewhere":false}}
