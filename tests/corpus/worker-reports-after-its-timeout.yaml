# S4: the delete of a worker that never reported has an unclear outcome. The worker reports before the retry, and gets no task.
# Seed 40003278 of `--faults workers`.
format: 1
seed: 2372441580533551132
lasts: 245460
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":38801,"report_timeout":30000},"shrink":{"idle":{"timeout":5000}}}},"growing":{"register_timeout":40000},"jitter":false,"seed":3219029318}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":92745,"wish":{"template":{"group":"a","version":2}}}
  - {"at":94000,"second-controller":null}
  - {"at":212000,"call":{"fate":{"slow":74503},"verb":"delete"}}
  - {"at":219000,"crash":{"back":0,"elsewhere":false}}
