# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 7536098065264647448
lasts: 34300
lease: true
owner: false
config: {"ending":{"overdue_after":0},"jitter":false,"other_groups":{"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":129961088}
cluster: {"grace":0,"latency":5,"nodes":2,"pods-per-node":110,"schedule":200,"start":100,"stop":1000}
groups: {"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":34000,"wish":{"target":{"group":"b","target":1}}}
