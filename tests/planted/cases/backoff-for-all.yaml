# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 13955747299637454116
lasts: 600000
lease: true
owner: false
config: {"growing":{"application_exit_codes":[1],"avoid_nodes":null,"image_pull_timeout":null,"max_in_flight":8,"ramp":{"fixed":{"every":1000,"size":3}},"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"more_memory_timeout":60000,"roll":{"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":3476624965}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":5},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":327000,"rejecting":97278}
  - {"at":344000,"pod":{"fate":{"ends":"signal/1"},"pod":27}}
  - {"at":349000,"pod":{"fate":"tainted","pod":212}}
