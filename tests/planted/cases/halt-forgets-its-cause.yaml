# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 3293479829056558376
lasts: 567656
lease: true
owner: false
config: {"engine":"none","failing":{"backoff_after":1,"backoff_window":60000,"failure_window":null,"max_failures":3,"on_max_failures":"halt","quota_retry":2000,"rejection_retries":0},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"max_pending":1,"more_memory_timeout":60000,"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":"asked"},"seed":1353948202}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":39000,"pod":{"fate":{"fails":137},"pod":60}}
  - {"at":56000,"pod":{"fate":{"fails":137},"pod":173}}
  - {"at":345000,"pod":{"fate":{"fails":1},"pod":193}}
  - {"at":349000,"pod":{"fate":{"fails":143},"pod":132}}
  - {"at":501000,"owner-gone":5768}
