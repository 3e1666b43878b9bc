# S3: the leader ends an idle fleet and removes the Lease. The standby then starts a new fleet, whose ids begin at 1-1. Seed 10009157.
format: 1
seed: 18396553128191368430
lasts: 1905300
lease: true
owner: false
config: {"costs":{"max_cost":null,"max_idle":1800000,"max_time":null,"on_max_idle":{"end":"delete"}},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"replace":"after_termination","roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1156481481}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":60000,"idle":true,"registers-after":5000,"releases-excess":false}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
absurd: true
happenings:
  - {"at":0,"crash":{"back":254662,"elsewhere":true}}
  - {"at":31000,"crash":{"back":1000,"elsewhere":true}}
