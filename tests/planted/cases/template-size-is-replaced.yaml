# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14493796680117956296
lasts: 343542
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":null,"max_pending":null,"more_disk":{"max":4294967296,"percent":200},"more_memory":{"max":4294967296,"percent":200},"more_memory_for_all":true,"more_memory_timeout":60000,"replace":"at_once","resize":null,"roll":{"at_once":0,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"jitter":false,"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"more_memory_timeout":60000,"replace":"after_termination","roll":{"at_once":2,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":1651804498}
cluster: {"grace":30,"latency":50,"nodes":1,"pods-per-node":110,"schedule":200,"start":100,"stop":50}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":88000,"watch-shuffle":{"by":721,"lasts":44640}}
  - {"at":147000,"watch-shuffle":{"by":19274,"lasts":206009}}
  - {"at":255000,"node-lost":{"back":113962,"node":7}}
  - {"at":278000,"watch-shuffle":{"by":8127,"lasts":257126}}
