# S4: a group is declared while the fleet is suspended, and its executors are seen then. They are drained, and keep draining
# after the suspension. The invariant checker treated only groups declared earlier as suspended. Seed 185088.
format: 1
seed: 671339904008630683
lasts: 24500
lease: true
owner: false
config: {"seed":3674817497}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":false}
absurd: false
happenings:
  - {"at":9000,"wish":{"remove":"a"}}
  - {"at":9000,"crash":{"back":0,"elsewhere":true}}
  - {"at":10000,"wish":{"suspend":true}}
  - {"at":11000,"wish":{"target":{"group":"a","target":1}}}
