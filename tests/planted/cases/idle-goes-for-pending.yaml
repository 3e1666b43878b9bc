# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11710707814607415733
lasts: 378449
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":null,"wait_for_ready":true},"shrink":"asked"},"b":{"before_loss":true,"claims":null,"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"minimum":{"executors":3,"within":900000},"more_memory_timeout":300000,"replace":"at_once","replace_fallbacks":true,"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":1,"every":200000,"max_unavailable":0,"min_tasks":1,"on_change":true,"policy":"lowest_id","progress_timeout":null,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"growing":{"avoid_nodes":null,"image_pull_patience":20000,"image_pull_timeout":600000,"max_in_flight":1,"max_pending_counts_queued":true,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2}},"seed":1864791225}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":0},"b":{"sidecar":false,"spot":true,"target":0}}
engine: {"drains-after":60000,"idle":true,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":285000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":289000,"pull-error":{"lasts":229867,"percent":100}}
  - {"at":311000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":348000,"pod":{"fate":{"ends":"preempted_by_node/2"},"pod":252}}
  - {"at":378000,"wish":{"target":{"group":"b","target":1}}}
