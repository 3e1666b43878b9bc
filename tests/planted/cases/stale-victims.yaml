# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 18250162622082862995
lasts: 52631
lease: true
owner: false
config: {"engine":"none","growing":{"avoid_nodes":{"after":2},"max_in_flight":1,"max_pending":8,"ramp":{"fixed":{"every":1000,"size":4}},"start_timeout":null},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"max_pending":3,"replace":"after_termination","roll":{"at_once":2,"policy":{"highest":"gc"}}},"seed":2808968575}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2},"b":{"sidecar":false,"target":1},"c":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":47000,"wish":{"target":{"group":"a","target":0}}}
