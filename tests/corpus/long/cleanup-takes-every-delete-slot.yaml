# L1: the cleanup of a broken group without backoff (END-2) took every delete slot, because it came first and never ended.
# The other group, whose target was lowered, never shrank. Written manually.
format: 1
seed: 1
lasts: 120000
lease: true
owner: false
config: {"engine":"none","failing":{"backoff_window":0,"max_failures":1099511627776},"growing":{"max_in_flight":1,"start_timeout":60000,"register_timeout":60000},"jitter":false,"seed":1}
cluster: {"grace":5,"latency":3000,"nodes":2,"pods-per-node":110,"schedule":16,"start":10,"stop":50}
groups: {"a":{"sidecar":false,"target":8},"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":10000,"deny":{"verb":"delete","lasts":100000}}
  - {"at":10000,"break":"a"}
  - {"at":110000,"wish":{"target":{"group":"b","target":1}}}
