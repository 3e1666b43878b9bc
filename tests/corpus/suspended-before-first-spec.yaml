# S4: a suspension ended before the engine sent its desired state. It still removed an executor when the engine reported
# that it had drained for the previous controller. Seed 2102647.
format: 1
seed: 13855958434864516847
lasts: 97899
lease: true
owner: false
config: {"jitter":false,"seed":2632337496}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":4}}
engine: {"drains-after":60000,"idle":true,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":39000,"wish":{"suspend":true}}
  - {"at":40000,"late-engine":{"by":37547,"lasts":73331}}
  - {"at":40000,"crash":{"back":20000,"elsewhere":false}}
  - {"at":69000,"wish":{"suspend":true}}
  - {"at":93000,"wish":{"suspend":false}}
