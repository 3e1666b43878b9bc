# S4: an executor that registers while the fleet is suspended is refused. The suspension ends before its delete can start,
# so it is reported as started and counts again. Seed 537863.
format: 1
seed: 1958291590621538690
lasts: 206096
lease: true
owner: false
config: {"jitter":false,"living":{"lease_duration":60000},"other_groups":{"max_pending":2,"replace":"after_termination","roll":{"on_change":false,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":393933805}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":5}}
engine: {"drains-after":10,"idle":true,"registers-after":5000,"releases-excess":false}
absurd: true
happenings:
  - {"at":23000,"unschedulable":74477}
  - {"at":28000,"pod":{"fate":"stranger-deletes","pod":70}}
  - {"at":57000,"lease-taken":0}
  - {"at":63000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":89000,"storm":{"lasts":84646,"percent":80}}
  - {"at":94000,"wish":{"suspend":true}}
  - {"at":125000,"wish":{"suspend":false}}
