# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7030652626873060664
lasts: 557268
lease: true
owner: false
config: {"jitter":false,"seed":2309355978}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":510000,"quota":{"lasts":248153,"pods":0}}
  - {"at":556000,"report":{"pod":136,"report":"kill"}}
