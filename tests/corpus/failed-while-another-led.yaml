# A controller that regains the lease from another controller first sees one of that controller's executors while it is
# terminating. What it observed about the executor while it did not lead is disregarded (S7).
format: 1
seed: 13034843765749682463
lasts: 5728353
lease: true
owner: false
config: {"failing":{"backoff_after":4,"backoff_first":5000,"backoff_max":60000,"backoff_window":60000,"failure_window":300000,"max_failures":1099511627776,"quota_retry":2000,"quota_retry_max":30000},"groups":{"a":{"before_loss":true,"claims":null,"max_pending":1,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":"asked"}},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1633791758,"seeing":{"check_all_containers":true,"watch_silence":75000}}
cluster: {"grace":30,"latency":5,"nodes":5,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"sidecar":true,"target":9},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":3572000,"break":"a"}
  - {"at":4188000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":4188000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":4190000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":4382000,"outage":170967}
  - {"at":4598000,"list-stale":40}
  - {"at":5053000,"call":{"fate":"reply-lost","verb":"lease"}}
  - {"at":5091000,"crash":{"back":20000,"elsewhere":false}}
  - {"at":5185000,"wish":{"target":{"group":"b","target":25}}}
  - {"at":5213000,"watch-stall":null}
  - {"at":5317000,"deny":{"lasts":89002,"verb":"create"}}
  - {"at":5402000,"stranger":{"name":1}}
  - {"at":5568000,"outage":142800}
  - {"at":5711000,"replica-lag":{"by":8601,"lasts":73290}}
