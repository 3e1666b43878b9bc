# S13: a listing that is set aside (SHRINK-5) shows a newer state of a pod than the events still in transit. Those events
# are not stale for a controller that did not apply the listing. Manually minimized from seed 2005723, size middle.
format: 1
seed: 1
lasts: 90000
lease: true
owner: false
config: {"jitter":false,"seed":1,"seeing":{"relist_every":60000},"shrinking":{"suspicious_loss":50}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":100,"stop":20000}
groups: {"a":{"sidecar":false,"target":12}}
engine: {"drains-after":10,"idle":false,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":50000,"replica-lag":{"by":8000,"lasts":30000}}
  - {"at":61000,"pod":{"fate":"evicted","pod":1}}
  - {"at":59000,"list-partial":60}
