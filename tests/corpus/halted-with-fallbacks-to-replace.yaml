# L1: the fleet halts just after creating all executors from a fallback, so it replaces none of them from a better template.
# Seed 8028883.
format: 1
seed: 4675466907523231616
lasts: 600000
lease: true
owner: true
config: {"failing":{"backoff_window":60000,"failure_window":null,"healthy_after":0,"max_failures":3,"quota_retry":2000},"groups":{"a":{"before_loss":true,"claims":null,"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"minimum":{"executors":2,"within":300000},"replace":"at_once","replace_fallbacks":true,"resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":false,"policy":"oldest"},"shrink":"asked"},"b":{"before_loss":true,"claims":null,"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"minimum":{"executors":1,"within":300000},"replace":"at_once","replace_fallbacks":true,"resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}}},"growing":{"avoid_nodes":{"lasts":60000},"image_pull_patience":20000,"image_pull_timeout":600000,"register_timeout":60000,"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":true},"roll":{"at_once":2}},"seed":3507182989}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":2},"b":{"sidecar":false,"spot":true,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":6000,"sold-out":1491886}
  - {"at":221000,"engine":{"never":87571}}
  - {"at":229000,"owner-gone":6967}
  - {"at":313000,"pause":245549}
  - {"at":470000,"pause":212609}
