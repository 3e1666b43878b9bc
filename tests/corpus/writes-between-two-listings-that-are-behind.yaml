# SEE-2: two listings from a lagging replica agree and are watch_silence apart, but writes in between returned newer
# revisions. The cluster has therefore not been rolled back, and no executor is lost. Seed 508929.
format: 1
seed: 308187097932986152
lasts: 371317
lease: false
owner: false
config: {"engine":"none","growing":{"max_in_flight":8,"max_pending":3},"other_groups":{"roll":{"at_once":2,"policy":"lowest_id"}},"seed":1768681415,"seeing":{"relist_every":60000}}
cluster: {"grace":30,"latency":400,"nodes":3,"pods-per-node":110,"schedule":200,"start":2000,"stop":50}
groups: {"a":{"sidecar":false,"target":7}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":48000,"pod":{"fate":"stranger-deletes","pod":187}}
  - {"at":55000,"list-stale":3}
  - {"at":55000,"watch-close":null}
  - {"at":60000,"outage":155726}
  - {"at":104000,"wish":{"remove":"a"}}
  - {"at":222000,"outage":110008}
  - {"at":240000,"wish":{"target":{"group":"a","target":1}}}
  - {"at":289000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":336000,"wish":{"target":{"group":"a","target":7}}}
  - {"at":340000,"list-stale":40}
