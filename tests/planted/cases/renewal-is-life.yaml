# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16434456773823627871
lasts: 600000
lease: true
owner: false
config: {"ending":{"missing_tolerance":5000,"stuck_after":60000},"failing":{"backoff_after":1,"backoff_first":5000,"backoff_max":60000,"max_failures":1099511627776,"quota_retry":2000,"rejection_retries":0,"short_life":null},"jitter":false,"other_groups":{"more_memory_timeout":60000,"roll":{"at_once":2,"policy":{"outlier":"gc"}}},"seed":3069959190}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":178000,"break":"a"}
  - {"at":193000,"watch-stall":null}
