# S4: a controller that has received no group yet is suspended and requests drains, and then the suspension ends. Drains
# that were already requested continue (SHRINK-4). Seed 16811, size middle.
format: 1
seed: 6083993243815057600
lasts: 273784
lease: true
owner: false
config: {"jitter":false,"seed":2290148390}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":true,"registers-after":10,"releases-excess":false}
ends: "drain"
ends-at: 272777
happenings:
  - {"at":231000,"late-engine":{"by":46487,"lasts":130234}}
  - {"at":231000,"crash":{"back":0,"elsewhere":false}}
  - {"at":242000,"wish":{"suspend":true}}
  - {"at":273000,"wish":{"suspend":false}}
