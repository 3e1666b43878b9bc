# A scale-down and a rollout with max_unavailable each removed one of two executors in the same plan (S4).
format: 1
seed: 9523533081599823373
lasts: 539115
lease: true
owner: false
config: {"groups":{"b":{"before_loss":false,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":0,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"shrink":{"idle":{"timeout":60000}}},"seed":3622106514}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0},"c":{"sidecar":false,"target":1}}
engine: {"drains-after":10,"idle":true,"registers-after":1000,"releases-excess":false}
happenings:
  - {"at":153000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":166000,"wish":{"template":{"group":"c","version":1}}}
  - {"at":177000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":328000,"never-ready":367086}
  - {"at":328000,"wish":{"template":{"group":"b","version":2}}}
  - {"at":453000,"crash":{"back":0,"elsewhere":false}}
  - {"at":539000,"wish":{"target":{"group":"b","target":1}}}
