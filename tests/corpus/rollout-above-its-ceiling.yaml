# SERVICE: moves are canceled after a restart, which leaves a rollout above its ceiling. An outdated worker that has not
# started goes, instead of a Ready one of the current template. Seed 2076.
format: 1
seed: 14565271871196566503
lasts: 236928
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":15000,"service":{"max_draining":{"count":1},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":5000,"previous_template":0,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"seed":2634076319,"seeing":{"relist_every":60000}}
cluster: {"grace":30,"latency":2,"nodes":1,"pods-per-node":110,"schedule":16,"start":8000,"stop":50}
groups: {"a":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":9000,"node-drain":{"lasts":26774,"node":9}}
  - {"at":42723,"crash":{"back":1000,"elsewhere":false}}
  - {"at":67000,"call":{"fate":{"lands-late":47159},"verb":"create"}}
  - {"at":74000,"node-drain":{"lasts":49760,"node":8}}
  - {"at":96000,"wish":{"template":{"group":"a","version":1}}}
  - {"at":125000,"node-drain":{"lasts":46834,"node":7}}
  - {"at":141000,"watch-slow":{"by":7791,"lasts":195695}}
  - {"at":191000,"pod":{"fate":{"fails":2},"pod":76}}
  - {"at":197567,"node-drain":{"lasts":81755,"node":2}}
  - {"at":236000,"crash":{"back":0,"elsewhere":false}}
