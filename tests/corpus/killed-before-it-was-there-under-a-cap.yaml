# S8: an executor that the engine killed before its pod existed no longer counts toward the pending cap. Related to seed
# 199388.
format: 1
seed: 1
lasts: 60000
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"max_pending":1,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"jitter":false,"seed":1}
cluster: {"grace":5,"latency":2,"nodes":3,"pods-per-node":110,"schedule":200,"start":8000,"stop":50}
groups: {"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":true,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":5000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":6451,"watch-stall":null}
  - {"at":7000,"call":{"fate":{"slow":20000},"verb":"create"}}
  - {"at":8900,"wish":{"target":{"group":"b","target":1}}}
  - {"at":9000,"report":{"pod":1,"report":"kill"}}
  - {"at":9100,"pod":{"pod":1,"fate":"stranger-forces"}}
  - {"at":9200,"wish":{"target":{"group":"b","target":2}}}
