# S1: the engine kills an executor whose create is in flight, and another replaces it at once. The invariant checker still
# counted the first executor. Seed 2007695, size middle.
format: 1
seed: 7822116513224052295
lasts: 7200000
lease: true
owner: true
config: {"failing":{"backoff_after":1000000,"backoff_max":60000,"backoff_window":60000,"failure_window":300000,"healthy_after":0,"max_failures":3},"jitter":false,"other_groups":{"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":3106670927}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":10,"idle":true,"registers-after":5000,"releases-excess":false}
happenings:
  - {"at":894000,"wish":{"target":{"group":"b","target":22}}}
  - {"at":1018000,"second-controller":null}
  - {"at":1189000,"owner-gone":5400}
  - {"at":1833000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":1834000,"crash":{"back":20000,"elsewhere":false}}
  - {"at":3534000,"stranger":{"name":2}}
  - {"at":3535000,"wish":{"remove":"b"}}
  - {"at":5602000,"report":{"pod":78,"report":"registered"}}
  - {"at":5782000,"node-lost":{"back":260872,"node":5}}
  - {"at":6675000,"wish":{"target":{"group":"b","target":6}}}
