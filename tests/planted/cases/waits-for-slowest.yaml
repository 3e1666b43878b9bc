# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16647205702703222307
lasts: 1608
lease: true
owner: false
config: {"jitter":false,"seed":348728766}
cluster: {"grace":0,"latency":400,"nodes":3,"pods-per-node":110,"schedule":1,"start":8000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":856,"storm":{"lasts":113430,"percent":80}}
