# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 10093279018608827611
lasts: 95419
lease: true
owner: false
config: {"jitter":false,"other_groups":{"more_memory_timeout":60000},"seed":1506336769,"shrinking":{"drain_timeout":60000,"pending_protection":0}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":45000,"engine":{"never":134503}}
  - {"at":57000,"deny":{"lasts":66705,"verb":"watch"}}
  - {"at":71000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":88000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":95000,"wish":{"target":{"group":"a","target":0}}}
