# S4: a worker reports while its delete is in flight. The delete fails because the pod has changed, so the worker must stay.
# Seed 40007282 of `--faults workers`.
format: 1
seed: 14427664130089750639
lasts: 300000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":15000},"shrink":{"idle":{"timeout":5000}}}},"growing":{"register_timeout":40000},"jitter":false,"seed":3076778020}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":68000,"engine":{"never":215886}}
  - {"at":159000,"never-ready":375767}
  - {"at":210000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":236000,"call":{"fate":{"slow":23283},"verb":"delete"}}
  - {"at":236000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":246000,"crash":{"back":0,"elsewhere":false}}
