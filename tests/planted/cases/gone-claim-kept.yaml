# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 3500692336302491716
lasts: 600000
lease: true
owner: false
config: {"groups":{"b":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"max_pending":2,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":1815412813}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":217000,"wish":{"target":{"group":"b","target":1}}}
  - {"at":522000,"unschedulable":87853}
  - {"at":539000,"pod":{"fate":{"fails":143},"pod":243}}
  - {"at":594000,"claim-deleted":4}
