# S6: with one write at a time and slow responses, deleting unused claims took minutes. Between a write and its response,
# the fleet looked converged (a simulator bug). Found by seed 58719.
format: 1
seed: 337879654938657305
lasts: 2200000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":true},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"growing":{"image_pull_patience":20000,"max_in_flight":1,"register_timeout":60000,"start_timeout":60000},"jitter":false,"living":{"lease_duration":300000},"other_groups":{"max_pending":189,"replace":"after_termination","roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1140482517}
cluster: {"grace":0,"latency":400,"nodes":10,"pods-per-node":110,"schedule":200,"start":2000,"stop":10000}
groups: {"a":{"sidecar":false,"target":63}}
engine: {"drains-after":2000,"idle":false,"registers-after":5000,"releases-excess":false}
happenings:
  - {"at":1252000,"wish":{"target":{"group":"a","target":24}}}
  - {"at":2066111,"crash":{"back":1000,"elsewhere":true}}
