# S2: a create takes effect after the shutdown's last check for remaining pods (LIVE-4), when the removal of the lease has
# been requested. The pod's delete fails, and no controller may retry it. Seed 99460.
format: 1
seed: 5276365452115261304
lasts: 323658
lease: true
owner: false
config: {"engine":"none","failing":{"backoff_max":60000,"backoff_window":60000,"failure_window":300000,"max_failures":100000,"quota_retry":2000},"growing":{"image_pull_patience":20000,"max_in_flight":2,"ramp":{"fixed":{"every":1000,"size":4}},"request_timeout":5000,"start_timeout":1125899906842624},"jitter":false,"other_groups":{"roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":2927769390}
cluster: {"grace":0,"latency":400,"nodes":3,"pods-per-node":110,"schedule":16,"start":100,"stop":10000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
ends-at: 262313
absurd: true
happenings:
  - {"at":4000,"call":{"fate":{"server-error-after":503},"verb":"list"}}
  - {"at":7000,"call":{"fate":{"server-error":500},"verb":"delete"}}
  - {"at":28000,"pod":{"fate":"evicted","pod":21}}
  - {"at":33000,"call":{"fate":{"slow":12315},"verb":"delete"}}
  - {"at":43000,"lease-taken":0}
  - {"at":85000,"report":{"pod":58,"report":"unhealthy"}}
  - {"at":97000,"pull-error":{"lasts":295147,"percent":30}}
  - {"at":166000,"report":{"pod":61,"report":"unhealthy"}}
  - {"at":170000,"report":{"pod":249,"report":"unhealthy"}}
  - {"at":209000,"pod":{"fate":"restarts","pod":98}}
  - {"at":237000,"call":{"fate":{"slow":19862},"verb":"create"}}
  - {"at":243668,"pod":{"fate":"preempted","pod":87}}
