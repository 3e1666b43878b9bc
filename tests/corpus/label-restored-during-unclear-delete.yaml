# SEE-4: a pod lost the fleet label and regained it while its delete was unclear. If its end was not observed, the
# controller waited for it forever, so a shutdown never finished (L1).
format: 1
seed: 2815249950465089257
lasts: 600000
lease: true
owner: false
config: {"growing":{"image_pull_patience":20000,"max_executors":9,"max_in_flight":1,"max_pending":7,"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":3113695897}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
happenings:
  - {"at":34000,"call":{"fate":{"lands-late":64878},"verb":"delete"}}
  - {"at":37000,"call":{"fate":{"lands-late":25189},"verb":"delete"}}
  - {"at":45000,"pod":{"fate":{"loses-label":3831},"pod":57}}
  - {"at":56871,"pause":354556}
  - {"at":73000,"node-lost":{"back":35892,"node":1}}
  - {"at":87000,"watch-close":null}
