# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6437671375078056605
lasts: 263499
lease: true
owner: false
config: {"failing":{"backoff_after":100,"backoff_max":60000,"failure_window":300000,"max_failures":20,"on_max_failures":"back_off","quota_retry_max":30000,"short_life":null},"groups":{"a":{"before_loss":false,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":"lowest_id","progress_timeout":60000,"wait_for_ready":false},"shrink":{"idle":{"timeout":5000}}}},"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_patience":20000,"max_in_flight":4294967295},"jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","roll":{"policy":"lowest_id"}},"seed":3086460652,"seeing":{"check_all_containers":true,"relist_every":60000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":6}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":24000,"second-owner":133582}
  - {"at":38000,"list-partial":60}
  - {"at":78000,"pull-error":{"lasts":108573,"percent":30}}
  - {"at":196000,"webhook":93771}
  - {"at":257000,"call":{"fate":"quota-race","verb":"create"}}
