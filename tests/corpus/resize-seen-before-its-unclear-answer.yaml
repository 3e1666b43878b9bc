# SIZE: a resize whose effect was seen before its unclear response stayed open forever, so the fleet never reached its
# target again (L1). Found by seed 4336.
format: 1
seed: 4355792283487794880
lasts: 600000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":"oldest"},"shrink":"asked"}},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":3,"shrink":{"idle":{"timeout":5000}}},"seed":19496877,"seeing":{"check_all_containers":true,"relist_every":60000,"watch_silence":75000}}
cluster: {"grace":5,"latency":400,"nodes":4,"pods-per-node":110,"schedule":1,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":7},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":146000,"storm":{"lasts":287670,"percent":30}}
  - {"at":150832,"report":{"pod":163,"report":{"metric":{"name":"memory","value":5368709120}}}}
