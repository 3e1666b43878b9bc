# S4: the unclear delete of an outdated pod is retried, although its template is the group's template again. Seed 8010333.
format: 1
seed: 12675684940928230588
lasts: 464975
lease: true
owner: false
config: {"jitter":false,"seed":563095907}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":347000,"unschedulable":210877}
  - {"at":413000,"call":{"fate":{"server-error":500},"verb":"delete"}}
  - {"at":418000,"pod":{"fate":"stranger-forces","pod":250}}
  - {"at":461000,"wish":{"template":{"group":"c","version":2}}}
  - {"at":462000,"wish":{"template":{"group":"c","version":0}}}
