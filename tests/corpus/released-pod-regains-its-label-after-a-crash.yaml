# A released pod lacked its label during the next controller's first list, which then forgot the release (S21).
format: 1
seed: 13285264395522064740
lasts: 236654
lease: true
owner: false
config: {"costs":{"max_cost":null,"max_idle":null,"max_time":346064749,"on_max_idle":"suspend"},"jitter":false,"other_groups":{"before_loss":false,"roll":{"every":200000},"shrink":"asked"},"seed":977020922}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":1},"b":{"sidecar":false,"spot":true,"target":2}}
engine: {"drains-after":60000,"idle":true,"registers-after":5000,"releases-excess":true}
happenings:
  - {"at":142000,"late-engine":{"by":8188,"lasts":172488}}
  - {"at":142000,"crash":{"back":0,"elsewhere":false}}
  - {"at":202000,"crash":{"back":20000,"elsewhere":false}}
  - {"at":219000,"pod":{"fate":{"loses-label":17625},"pod":121}}
