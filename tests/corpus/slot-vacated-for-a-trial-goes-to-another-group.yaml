# S8: a group with replace after_termination lost the slots that it had vacated for its fallback, and later took a slot
# beyond the cap. Seed 8088075.
format: 1
seed: 11594481554236908189
lasts: 481657
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":null,"fallbacks":[{"after":20000,"template":0}],"max_pending":null,"replace":"after_termination","replace_fallbacks":true,"resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":5000}}}},"growing":{"avoid_nodes":null,"image_pull_patience":20000,"image_pull_timeout":null,"max_in_flight":1,"max_pending":4,"register_timeout":60000,"request_timeout":5000,"start_timeout":null},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"max_pending":7,"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":1670264188}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":0},"b":{"sidecar":false,"spot":true,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":156000,"deny":{"lasts":196468,"verb":"lease"}}
  - {"at":274000,"spot-wave":821215}
  - {"at":339000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":359000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":380000,"watch-shuffle":{"by":2650,"lasts":223126}}
  - {"at":451000,"stranger":{"executor":{"ahead":-1,"group":"a","sequence":1000427}}}
