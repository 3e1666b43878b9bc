# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 1125594840400840750
lasts: 874501
lease: true
owner: false
config: {"jitter":false,"living":{"lease_duration":60000},"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"max_pending":5,"more_memory_timeout":60000,"replace":"after_termination","roll":{"at_once":2,"on_change":false,"policy":{"outlier":"gc"}},"shrink":"asked"},"seed":1477754851}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
absurd: true
happenings:
  - {"admission":{"admission":{"time-to-live":100000},"lasts":700320,"subject":"jobs"},"at":92000}
  - {"at":667000,"credentials-expire":227629}
