# S4: an id that was never issued registers just before the fleet is suspended for idleness. Seed 8022970.
format: 1
seed: 32783399622690557
lasts: 94519
lease: true
owner: false
config: {"costs":{"max_cost":null,"max_idle":60000,"max_time":null,"on_max_idle":"suspend"},"jitter":false,"other_groups":{"shrink":{"idle":{"timeout":60000}}},"seed":1600242208}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":true,"registers-after":5000,"releases-excess":false}
happenings:
  - {"at":66000,"unknown":{"incarnation":0,"sequence":39}}
