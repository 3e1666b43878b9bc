# S1: a list shows a ghost before the slow watch does. The ghost drains, and does not count toward the target. Seed 11400943.
format: 1
seed: 9219328244848302232
lasts: 246911
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":1},"max_surge":{"percent":100},"max_unavailable":{"count":0},"min_ready":5000,"previous_template":0,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"seed":2578262397,"seeing":{"relist_every":60000}}
cluster: {"grace":0,"latency":400,"nodes":2,"pods-per-node":110,"schedule":200,"start":100,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":31000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":108000,"call":{"fate":{"twice":63701},"verb":"create"}}
  - {"at":113000,"node-drain":{"lasts":29246,"node":11}}
  - {"at":116000,"call":{"fate":{"slow":47762},"verb":"delete"}}
  - {"at":124000,"crash":{"back":0,"elsewhere":false}}
  - {"at":147000,"node-lost":{"back":146570,"node":4}}
  - {"at":157000,"watch-slow":{"by":43603,"lasts":90675}}
  - {"at":166000,"pod":{"fate":"evicted","pod":97}}
  - {"at":167000,"pod":{"fate":"evicted","pod":3}}
