# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14096924401568404362
lasts: 550652
lease: true
owner: false
config: {"engine":"none","jitter":false,"living":{"lease_duration":60000},"other_groups":{"replace":"after_termination","roll":{"at_once":2}},"seed":1604126609}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":255000,"wish":{"target":{"group":"a","target":0}}}
  - {"at":388000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":480000,"call":{"fate":{"server-error":503},"verb":"create"}}
  - {"at":510000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":514000,"rejecting":155914}
  - {"at":519000,"list-stale":10}
