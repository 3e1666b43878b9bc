# A policy shortened the timer while writes of the anchor were refused, and the driver stopped extending that timer (S27).
format: 1
seed: 5898711885205423206
lasts: 1300501
lease: true
owner: false
config: {"jitter":false,"seed":2077919060}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"admission":{"admission":"refuses","lasts":600000,"subject":"anchors"},"at":951000}
  - {"admission":{"admission":{"time-to-live":100000},"lasts":600000,"subject":"jobs"},"at":1072000}
