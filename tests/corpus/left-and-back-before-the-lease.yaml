# S4: a pod that a standby saw leave the watch before it had the lease came back under the lease and was adopted. The
# invariant checker considered it gone, and so considered an executor that was drained as excess to be needed. Seed 52314.
format: 1
seed: 10476393237471982241
lasts: 339557
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1000,"every":null,"min_tasks":0,"on_change":true,"policy":"lowest_id"},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"replace":"after_termination","roll":{"policy":{"outlier":"gc"}}},"seed":1125880516}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":4}}
engine: {"drains-after":2000,"idle":true,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":54000,"pause":181167}
  - {"at":99000,"second-controller":null}
  - {"at":188000,"list-partial":100}
  - {"at":188000,"watch-expire":null}
  - {"at":210000,"crash":{"back":20000,"elsewhere":false}}
  - {"at":260000,"call":{"fate":{"lands-late":62528},"verb":"list"}}
  - {"at":285000,"pod":{"fate":{"loses-label":25489},"pod":85}}
