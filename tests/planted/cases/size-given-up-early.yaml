# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 5884495228397004236
lasts: 600000
lease: true
owner: false
config: {"engine":"none","groups":{"c":{"before_loss":true,"claims":null,"max_pending":null,"more_disk":{"max":4294967296,"percent":150},"more_memory":{"max":2147483648,"percent":150},"more_memory_timeout":60000,"replace":"at_once","resize":null,"roll":{"at_once":1000,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"other_groups":{"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"every":200000,"min_tasks":2,"on_change":false,"policy":{"highest":"gc"}}},"seed":1465027260}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":19000,"outgrown":{"lasts":2561861,"memory":9663676416}}
  - {"at":476000,"pod":{"fate":{"fails":1},"pod":163}}
  - {"at":482000,"largest-pod":1073741824}
