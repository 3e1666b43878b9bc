# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 939202451963120488
lasts: 600000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","replace_fallbacks":true,"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":"lowest_id","progress_timeout":null,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":true},"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":2},"shrink":{"idle":{"timeout":5000}}},"seed":3182768512}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"spot":true,"target":8}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":91000,"sold-out":1123174}
  - {"at":202000,"sidecar":{"exit_code":0,"pod":217}}
  - {"at":235000,"report":{"pod":221,"report":"unhealthy"}}
