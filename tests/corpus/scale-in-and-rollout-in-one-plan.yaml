# S4, a checker bug: one plan drained a worker above the target, and two more for a rollout within `max_unavailable`. The rollout's
# notices came first, so the checker concluded that the scale-in had gone below the target.
format: 1
seed: 1278939765933287040
lasts: 300000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":7027,"report_timeout":30000,"service":{"max_draining":{"percent":200},"max_surge":{"count":1},"max_unavailable":{"count":2},"min_ready":0,"previous_template":0,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":3817422801}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":59000,"outage":277906}
  - {"at":153000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":194000,"wish":{"template":{"group":"a","version":1}}}
