# MOVE: a displaced worker that is not Ready leaves at once, so no other worker has to make room for its replacement. Seed 78089.
format: 1
seed: 5281117461856875585
lasts: 44294
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":15000,"service":{"max_draining":{"count":1},"max_surge":{"percent":100},"max_unavailable":{"count":0},"min_ready":5000,"previous_template":0,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"seed":978249553}
cluster: {"grace":5,"latency":400,"nodes":2,"pods-per-node":110,"schedule":1,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":16000,"pod":{"fate":"restarts","pod":42}}
  - {"at":26000,"pod":{"fate":"restarts","pod":53}}
  - {"at":28000,"wish":{"template":{"group":"a","version":2}}}
  - {"at":37000,"node-drain":{"lasts":27260,"node":4}}
  - {"at":42000,"crash":{"back":0,"elsewhere":false}}
