# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 3985128602135476157
lasts: 160639
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":4,"more_memory_timeout":300000,"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"max_unavailable":1000,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_timeout":600000,"max_in_flight":8,"max_pending":7,"max_pending_counts_queued":true,"start_timeout":60000},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"max_pending":3,"more_memory_timeout":60000,"roll":{"at_once":2,"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":3352349456,"seeing":{"watch_silence":75000},"shrinking":{"drain_timeout":10000}}
cluster: {"grace":5,"latency":5,"nodes":4,"pods-per-node":110,"schedule":1,"start":100,"stop":10000}
groups: {"a":{"sidecar":true,"target":2},"b":{"sidecar":true,"target":2}}
engine: {"drains-after":60000,"idle":false,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":2000,"report":{"pod":229,"report":{"metric":{"name":"memory","value":1073741824}}}}
  - {"at":23000,"wish":{"target":{"group":"a","target":0}}}
  - {"at":23000,"wish":{"target":{"group":"b","target":0}}}
  - {"at":26000,"watch-coalesce":120000}
  - {"at":30000,"pull-error":{"lasts":97105,"percent":100}}
  - {"at":35000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":51000,"replica-lag":{"by":17165,"lasts":131689}}
  - {"at":63000,"report":{"pod":0,"report":"registered"}}
  - {"at":64000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":64000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":68000,"report":{"pod":159,"report":"busy"}}
  - {"at":107000,"call":{"fate":{"server-error":500},"verb":"create"}}
  - {"at":114000,"sidecar":{"exit_code":1,"pod":99}}
  - {"at":118000,"call":{"fate":"unauthorized","verb":"delete"}}
  - {"at":135000,"wish":{"target":{"group":"b","target":5}}}
  - {"at":145000,"wish":{"remove":"b"}}
