# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 8274910068603237287
lasts: 31508
lease: true
owner: false
config: {"jitter":false,"seed":887681408}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":8},"c":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":true,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":11000,"pod":{"fate":"completes","pod":65}}
  - {"at":16000,"report":{"pod":103,"report":"unhealthy"}}
  - {"at":29000,"wish":{"target":{"group":"c","target":2}}}
