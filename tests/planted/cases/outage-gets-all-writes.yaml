# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18345356938395539294
lasts: 187387
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"more_memory_timeout":300000,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":200000,"max_unavailable":0,"min_tasks":1,"on_change":false,"policy":{"outlier":"gc"},"progress_timeout":60000,"wait_for_ready":false},"shrink":"asked"}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"on_change":false,"policy":{"outlier":"gc"}},"shrink":"asked"},"seed":2978259163}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2},"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":153000,"replica-lag":{"by":19249,"lasts":64417}}
  - {"at":166000,"report":{"pod":67,"report":"unhealthy"}}
  - {"at":183000,"outage":101659}
  - {"at":186000,"report":{"pod":180,"report":{"disrupted":9357}}}
