# A repeated patch arrived after a newer one, and its annotations stayed (L8).
format: 1
seed: 10666233534647559830
lasts: 2400000
lease: true
owner: false
config: {"jitter":false,"seed":1938015470}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":10,"idle":true,"registers-after":1000,"releases-excess":false}
protections: {"annotations":true,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"at":1477000,"call":{"fate":{"twice":80681},"verb":"patch"}}
  - {"at":1498000,"report":{"pod":209,"report":"busy"}}
  - {"at":1502000,"report":{"pod":239,"report":{"idle":0}}}
