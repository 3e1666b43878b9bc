# An executor registers and is refused because its id is unknown. It registers again and is adopted, and the second
# registration counts (L1).
format: 1
seed: 16476724591779941041
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":2641851961}
cluster: {"grace":5,"latency":400,"nodes":1,"pods-per-node":110,"schedule":16,"start":100,"stop":10000}
groups: {"c":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":106000,"stranger":{"executor":{"ahead":-1,"group":"c","sequence":1000779}}}
  - {"at":272000,"pause":394184}
  - {"at":275000,"pod":{"fate":"restarts","pod":81}}
  - {"at":441000,"wish":{"target":{"group":"c","target":2}}}
