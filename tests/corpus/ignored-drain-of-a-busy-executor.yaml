# The simulated engine never reported on a busy executor whose drain notice it had ignored, so the drain did not end (L1).
format: 1
seed: 9291079514044008922
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":348735012}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":574000,"engine":{"deaf-drain":95608}}
  - {"at":576000,"wish":{"suspend":true}}
  - {"at":579000,"report":{"pod":197,"report":"busy"}}
