# L1: 55 executors with an outdated template are replaced one at a time, each after a drain of four minutes. That took
# longer than the time allowed for convergence, which now accounts for it. From seed 1965, size large.
format: 1
seed: 16048852967340128938
lasts: 2200000
lease: true
owner: false
config: {"jitter":false,"seed":2773031177}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":240000,"idle":true,"registers-after":5000,"releases-excess":true}
happenings:
  - {"at":636000,"wish":{"target":{"group":"a","target":55}}}
  - {"at":868000,"wish":{"template":{"group":"a","version":2}}}
