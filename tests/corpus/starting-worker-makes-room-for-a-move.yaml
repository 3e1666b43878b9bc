# MOVE: during a rollout, a pending worker makes room for the replacement of a displaced one, which S4 must allow. Seed 48138.
format: 1
seed: 8301430119338001072
lasts: 6955
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":15000,"service":{"max_draining":{"count":1},"max_surge":{"count":0},"max_unavailable":{"percent":10},"min_ready":5000,"previous_template":0,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"seed":2767522993}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":5000,"wish":{"template":{"group":"a","version":2}}}
  - {"at":6000,"node-drain":{"lasts":19671,"node":12}}
