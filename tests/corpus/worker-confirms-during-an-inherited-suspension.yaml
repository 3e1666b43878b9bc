# A worker confirmed its drain during a suspension, and was deleted after it. The checker credited only the engine's confirmation (S4).
format: 1
seed: 12326530796710851788
lasts: 298130
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":1},"max_surge":{"count":0},"max_unavailable":{"percent":10},"min_ready":0,"previous_template":0,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":2186847737}
cluster: {"grace":30,"latency":50,"nodes":2,"pods-per-node":110,"schedule":16,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":78000,"call":{"fate":{"slow":61973},"verb":"delete"}}
  - {"at":78851,"wish":{"target":{"group":"a","target":4}}}
  - {"at":88000,"crash":{"back":0,"elsewhere":false}}
  - {"at":133720,"pod":{"fate":"evicted","pod":165}}
  - {"at":134068,"pod":{"fate":"evicted","pod":85}}
  - {"at":135000,"crash-at-effect":{"after":false,"back":1000,"nth":3}}
  - {"at":166000,"late-engine":{"by":21329,"lasts":169537}}
  - {"at":166000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":169000,"wish":{"suspend":true}}
  - {"at":289000,"wish":{"suspend":false}}
