# S13: a pod of this incarnation with an id that was never issued is seen, and the lease ends. Under the next lease,
# replayed older events caused it to be adopted as running, although it had failed. Seed 2068210, size small.
format: 1
seed: 16897220446621991663
lasts: 510871
lease: true
owner: false
config: {"jitter":false,"seed":4093390122}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":173000,"break":"a"}
  - {"at":429000,"pause":78890}
  - {"at":449000,"replica-lag":{"by":3718,"lasts":131973}}
  - {"at":490000,"stranger":{"executor":{"ahead":0,"group":"a","sequence":1000235}}}
  - {"at":510000,"watch-replay":7}
