# Fake scheduler: after a drain, pods stayed unschedulable because the first pod to be retried was deleted (L1).
format: 1
seed: 16328254981878238032
lasts: 300000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":1},"max_surge":{"percent":100},"max_unavailable":{"count":0},"min_ready":5000,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":516690571}
cluster: {"grace":30,"latency":2,"nodes":1,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":101000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":241000,"node-drain":{"lasts":60139,"node":9}}
  - {"at":256000,"wish":{"template":{"group":"a","version":1}}}
