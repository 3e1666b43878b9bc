# S10: a listing from a lagging replica, at the same revision as the previous listing, lacks a pod whose create is unclear.
# The controller could not know that the pod exists and holds a claim. Seed 2254182.
format: 1
seed: 4433075425908499634
lasts: 498923
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":"asked"}},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":1347950651}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":108000,"kubelet-rejects":2}
  - {"at":126000,"crash-at-effect":{"after":true,"back":1000,"nth":1}}
  - {"at":140000,"list-stale":3}
  - {"at":174000,"pod":{"fate":"preempted","pod":114}}
  - {"at":393000,"kubelet-rejects":4}
  - {"at":404000,"report":{"pod":142,"report":"unhealthy"}}
  - {"at":413000,"crash":{"back":0,"elsewhere":true}}
  - {"at":415000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":462000,"watch-slow":{"by":19903,"lasts":120000}}
  - {"at":466000,"call":{"fate":"invalid","verb":"create"}}
