# L1, a simulator bug: healing missed a pod with an exited sidecar, because its main container was restarting. The pod was
# never Ready again, so the rollout correctly did not end. Minimized from seed 38704 of the scale-in search.
format: 1
seed: 8332563526803575092
lasts: 600000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"consolidate":true,"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"minimum":{"executors":2,"within":900000},"more_disk":{"max":2147483648,"percent":110},"more_memory":{"max":4294967296,"percent":110},"more_memory_for_all":true,"more_memory_timeout":60000,"replace":"at_once","replace_fallbacks":true,"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":null,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"max_pending":1,"roll":{"at_once":2,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1644799923}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"spot":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":49000,"watch-stall":null}
  - {"at":172000,"pod":{"fate":"restarts","pod":33}}
  - {"at":259000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":262000,"sold-out":132178}
  - {"at":284000,"sidecar":{"exit_code":0,"pod":240}}
  - {"at":352000,"pod":{"fate":"restarts","pod":154}}
  - {"at":381000,"wish":{"target":{"group":"a","target":9}}}
  - {"at":387000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":544000,"watch-stall":null}
  - {"at":599000,"pod":{"fate":"restarts","pod":166}}
