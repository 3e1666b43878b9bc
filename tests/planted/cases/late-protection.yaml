# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14419684425318615819
lasts: 130571
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":7,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":1800000,"max_unavailable":0,"min_tasks":1,"on_change":true,"policy":"lowest_id","progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"growing":{"api_retry_max":2000,"avoid_nodes":{"after":1,"lasts":60000,"most":1},"avoided_node_timeout":null,"max_executors":13,"max_in_flight":1,"ramp":{"fixed":{"every":1000,"size":3}},"register_timeout":60000,"start_timeout":null},"jitter":false,"other_groups":{"more_memory_timeout":60000,"replace":"after_termination","roll":{"every":200000,"min_tasks":2,"policy":{"highest":"gc"}},"shrink":"asked"},"seed":4198294442,"shrinking":{"drain_timeout":300000,"max_deletes":{"every":5000,"size":3},"pending_protection":0}}
cluster: {"grace":30,"latency":2,"nodes":4,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":24000,"pod":{"fate":"completes","pod":232}}
  - {"at":26000,"replica-lag":{"by":16588,"lasts":213459}}
  - {"at":70000,"report":{"pod":49,"report":"release"}}
  - {"at":99789,"wish":{"target":{"group":"a","target":6}}}
  - {"at":101000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":104000,"wish":{"target":{"group":"a","target":8}}}
  - {"at":104667,"wish":{"target":{"group":"a","target":2}}}
  - {"at":105000,"second-controller":null}
  - {"at":105000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":108000,"wish":{"target":{"group":"a","target":7}}}
  - {"at":114000,"report":{"pod":254,"report":"release"}}
