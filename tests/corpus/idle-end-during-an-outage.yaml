# O1: an empty fleet begins to shut down for max_idle during an outage, and a later target increase comes too late. Seed
# 9003411.
format: 1
seed: 4040347213213353873
lasts: 96643
lease: false
owner: false
config: {"costs":{"max_cost":null,"max_idle":60000,"max_time":null,"on_max_idle":{"end":"drain"}},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false}},"seed":3195994404}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":40000,"outage":68146}
  - {"at":96000,"wish":{"target":{"group":"a","target":5}}}
