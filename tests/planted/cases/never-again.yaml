# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18250162622082862995
lasts: 600000
lease: true
owner: false
config: {"engine":"none","jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"max_pending":3,"replace":"after_termination","roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":2808968575}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":533000,"crash":{"back":0,"elsewhere":true}}
  - {"at":548000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":553000,"webhook":83501}
