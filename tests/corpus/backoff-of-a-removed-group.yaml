# The backoff of a removed group ended when its last failure expired, but nothing woke the controller to report that (S12).
format: 1
seed: 839877866486934808
lasts: 333203
lease: true
owner: false
config: {"groups":{"c":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"max_pending":null,"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":"lowest_id"},"shrink":"asked"}},"jitter":false,"other_groups":{"replace":"after_termination","roll":{"every":1800000}},"seed":1761603138}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":4},"b":{"sidecar":true,"target":0},"c":{"sidecar":true,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":29000,"pod":{"fate":"tainted","pod":28}}
  - {"at":32000,"wish":{"target":{"group":"b","target":3}}}
  - {"at":112000,"pod":{"fate":"completes","pod":197}}
  - {"at":156000,"wish":{"template":{"group":"a","version":1}}}
  - {"at":159000,"rejecting":190099}
  - {"at":175000,"wish":{"remove":"a"}}
  - {"at":274000,"pod":{"fate":"completes","pod":35}}
  - {"at":294000,"wish":{"remove":"c"}}
  - {"at":303000,"lease-taken":0}
