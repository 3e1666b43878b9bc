# SEE-4: a relabeled pod kept the queue's finalizer, and blocked its group and its claim forever (L1).
format: 1
seed: 14891395343202418878
lasts: 600000
lease: true
owner: false
config: {"engine":"none","groups":{"c":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":null,"more_disk":{"max":4294967296,"percent":150},"more_memory":{"max":2147483648,"percent":200},"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"before_loss":false,"resize":{"max":null,"percent":10,"threshold":90},"roll":{"policy":"lowest_id"},"shrink":{"idle":{"timeout":60000}}},"seed":1390889853}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":108000,"labels-replaced":186768}
  - {"at":119000,"spot-wave":2855956}
  - {"at":187000,"queue":{"lasts":4949828,"pods":3,"then":1}}
