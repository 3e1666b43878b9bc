# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18345356938395539294
lasts: 191924
lease: true
owner: true
config: {"ending":{"keep_finished":true,"missing_tolerance":5000,"overdue_after":5000},"failing":{"backoff_after":5,"backoff_first":5000,"backoff_window":60000,"failure_window":300000,"healthy_after":0,"max_failures":100000,"rejection_retries":3,"short_life":null},"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":200000,"max_unavailable":0,"min_tasks":1,"on_change":false,"policy":{"outlier":"gc"},"progress_timeout":60000,"wait_for_ready":false},"shrink":"asked"},"b":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":{"after":2,"lasts":60000,"most":1},"avoided_node_timeout":null,"image_pull_timeout":null,"max_in_flight":2,"request_timeout":5000,"start_timeout":60000},"living":{"lease_duration":60000},"other_groups":{"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"on_change":false,"policy":{"outlier":"gc"}},"shrink":"asked"},"seed":2978259163,"shrinking":{"drain_timeout":60000,"suspicious_loss":null}}
cluster: {"grace":30,"latency":5,"nodes":4,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2},"b":{"sidecar":false,"target":4}}
engine: {"drains-after":60000,"idle":true,"registers-after":1000,"releases-excess":false}
happenings:
  - {"at":153875,"replica-lag":{"by":19249,"lasts":64417}}
  - {"at":166671,"report":{"pod":207,"report":"unhealthy"}}
  - {"at":166681,"report":{"pod":67,"report":"unhealthy"}}
  - {"at":167735,"report":{"pod":240,"report":"unhealthy"}}
  - {"at":183944,"outage":101659}
  - {"at":186383,"report":{"pod":180,"report":{"disrupted":9357}}}
  - {"at":187222,"watch-close":null}
