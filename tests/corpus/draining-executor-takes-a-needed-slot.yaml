# S6: with targets above the fleet's limit, a draining executor occupied the slot of a missing one, and the invariant
# checker considered the fleet converged. Minimized from seed 2020755.
format: 1
seed: 8099223797577785841
lasts: 110000
lease: true
owner: false
config: {"growing":{"max_executors":2},"jitter":false}
cluster: {"grace":5,"latency":5,"nodes":1,"pods-per-node":110,"schedule":1,"start":2000,"stop":10000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":20000,"engine":{"deaf-drain":60000}}
  - {"at":50000,"wish":{"remove":"a"}}
  - {"at":100000,"wish":{"target":{"group":"a","target":3}}}
