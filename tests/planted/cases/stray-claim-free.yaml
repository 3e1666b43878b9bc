# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7717787882343519714
lasts: 445511
lease: true
owner: false
config: {"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"more_memory_timeout":60000,"replace":"after_termination","resize":{"max":3221225472,"percent":10,"threshold":90}},"seed":3653969846}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":445000,"pod":{"fate":{"loses-label":null},"pod":188}}
