# A rollout created replacements for released executors whose deletes still waited for the write window, and exceeded max_surge (S1).
format: 1
seed: 14137133718619712079
lasts: 560780
lease: true
owner: false
config: {"engine":"none","groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"lowest_id","progress_timeout":null,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"growing":{"avoid_nodes":{"lasts":60000,"most":2,"within":60000},"image_pull_timeout":null,"max_in_flight":1,"ramp":{"fixed":{"every":5000,"size":3}},"register_timeout":60000,"request_timeout":5000},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":2,"replace":"after_termination","roll":{"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":3403243534}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":5000,"never-ready":371261}
  - {"at":5000,"wish":{"template":{"group":"a","version":1}}}
  - {"at":455000,"pause":105148}
  - {"at":490000,"wish":{"template":{"group":"a","version":2}}}
