# GROW-2: another group took the slots of a released gang before its pods were deleted (S8).
format: 1
seed: 18132053870995187754
lasts: 3058172
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":null,"fallbacks":[{"after":120000,"template":0}],"max_pending":null,"minimum":{"executors":3,"within":300000},"more_disk":{"max":4294967296,"percent":150},"more_memory":{"max":4294967296,"percent":200},"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1000,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}},"c":{"before_loss":false,"claims":null,"fallbacks":[{"after":120000,"template":0}],"max_pending":48,"minimum":{"executors":2,"within":900000},"more_disk":{"max":2147483648,"percent":150},"more_memory":{"max":4294967296,"percent":200},"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":false,"policy":{"outlier":"gc"},"progress_timeout":null,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":{"after":1,"most":2,"within":60000},"image_pull_timeout":600000,"max_in_flight":1,"max_pending":14,"start_timeout":60000},"jitter":false,"other_groups":{"replace":"after_termination","roll":{"policy":{"outlier":"gc"}}},"seed":2300378801}
cluster: {"grace":0,"latency":400,"nodes":6,"pods-per-node":110,"schedule":1,"start":8000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":6},"b":{"sidecar":false,"spot":true,"target":1},"c":{"sidecar":false,"spot":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":17000,"wish":{"target":{"group":"c","target":9}}}
  - {"at":2530000,"full":5966329}
  - {"at":2637000,"spot-wave":140880}
