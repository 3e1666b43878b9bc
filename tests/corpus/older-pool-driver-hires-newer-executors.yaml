# A pool's driver stays alive beside a newer driver, which then dies. The older driver has learned of the newer driver's
# executors in the meantime, and hires them (P2).
format: 1
seed: 16780994789388625820
lasts: 30000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"pool":true,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":461035619}
cluster: {"grace":5,"latency":5,"nodes":4,"pods-per-node":110,"schedule":1,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":1000,"report":{"pod":44,"report":"release"}}
  - {"at":18812,"report":{"pod":115,"report":"release"}}
  - {"at":22000,"crash-at-effect":{"after":false,"back":1000,"nth":0}}
  - {"at":25985,"crash":{"back":1000,"elsewhere":true}}
  - {"at":28000,"crash":{"back":1000,"elsewhere":false}}
