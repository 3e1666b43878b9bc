# S7: a controller that regains the lease from another controller finds an executor that was missing from two of its
# listings. What it observed while it did not lead is disregarded, so the executor is reported as it is found (a bug in the
# invariant checker). Manually minimized from seed 12712.
format: 1
seed: 1
lasts: 400000
lease: true
owner: false
config: {"jitter":false,"seed":1}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":60000,"second-controller":null}
  - {"at":61000,"lease-taken":15000}
  - {"at":100000,"pod":{"fate":"stranger-forces","pod":0}}
  - {"at":130000,"deny":{"lasts":200000,"verb":"delete"}}
  - {"at":131000,"pod":{"fate":"completes","pod":2}}
  - {"at":140000,"pod":{"fate":{"loses-label":110000},"pod":2}}
  - {"at":150000,"pause":60000}
  - {"at":200000,"watch-expire":null}
