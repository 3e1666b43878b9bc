# S7: a retried create returns a pod that had lost the fleet label for a while. The event that shows it leaving the watch
# arrives later, but is older. Seed 662411.
format: 1
seed: 4430750289113006795
lasts: 600000
lease: true
owner: true
config: {"failing":{"backoff_first":5000,"backoff_window":60000,"failure_window":null,"max_failures":1099511627776,"quota_retry":2000,"quota_retry_max":30000},"growing":{"max_in_flight":1,"register_timeout":60000,"start_timeout":120000},"jitter":false,"other_groups":{"max_pending":2,"roll":{"at_once":2,"policy":{"outlier":"gc"}}},"seed":4251822162}
cluster: {"grace":5,"latency":400,"nodes":4,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":60000,"idle":false,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":4000,"owner-gone":14775}
  - {"at":46000,"wish":{"suspend":true}}
  - {"at":47000,"storm":{"lasts":226013,"percent":30}}
  - {"at":166000,"wish":{"suspend":false}}
  - {"at":180000,"watch-slow":{"by":8964,"lasts":208040}}
  - {"at":232000,"break":"a"}
  - {"at":480000,"watch-slow":{"by":13255,"lasts":120000}}
  - {"at":486000,"call":{"fate":{"server-error-after":503},"verb":"create"}}
  - {"at":488000,"call":{"fate":{"server-error-after":500},"verb":"create"}}
  - {"at":599000,"pod":{"fate":{"loses-label":28219},"pod":58}}
