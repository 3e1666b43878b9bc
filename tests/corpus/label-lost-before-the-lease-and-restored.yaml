# S1: an unrequested pod lost the fleet label before the next lease, and its return was not observed. That lease's listing
# lacked the pod, but the invariant checker counted it. Seed 651268.
format: 1
seed: 13772605172711687949
lasts: 260556
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3882674799}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":26000,"wish":{"suspend":true}}
  - {"at":59000,"stranger":{"executor":{"ahead":0,"group":"a","sequence":1000301}}}
  - {"at":92000,"pod":{"fate":{"loses-label":null},"pod":217}}
  - {"at":122000,"pod":{"fate":"event-lost","pod":46}}
  - {"at":176000,"call":{"fate":{"lands-late":31383},"verb":"lease"}}
  - {"at":221000,"pod":{"fate":{"loses-label":6617},"pod":148}}
