# A create waited for its Secret's dry run, and was sent after the lease had been lost (S1).
format: 1
seed: 4665739318112594668
lasts: 607731
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":3997367482}
cluster: {"grace":30,"latency":50,"nodes":3,"pods-per-node":110,"schedule":1,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":0,"crash":{"back":600000,"elsewhere":true}}
  - {"admission":{"admission":"fails","lasts":600000,"subject":"anchors"},"at":33000}
  - {"at":606000,"lease-taken":0}
