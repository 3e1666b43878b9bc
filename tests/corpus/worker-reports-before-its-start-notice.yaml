# S16: a worker reports while the delete of its pending pod is in flight. It is not ready before its start is announced.
# Seed 40000890 of `--faults workers`.
format: 1
seed: 15379051110404649362
lasts: 85664
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":16952,"report_timeout":30000},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":1231388313,"shrinking":{"drain_timeout":20000,"pending_protection":0}}
cluster: {"grace":0,"latency":2,"nodes":2,"pods-per-node":110,"schedule":200,"start":8000,"stop":50}
groups: {"a":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":51000,"call":{"fate":{"slow":36090},"verb":"delete"}}
  - {"at":51619,"wish":{"template":{"group":"a","version":2}}}
  - {"at":54000,"crash":{"back":0,"elsewhere":false}}
