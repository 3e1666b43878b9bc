# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14900618436783953609
lasts: 1385779
lease: true
owner: false
config: {"jitter":false,"seed":719807468}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":"restricts","lasts":1200000,"subject":"pods"},"at":976000}
  - {"at":1384000,"pod":{"fate":"preempted","pod":176}}
