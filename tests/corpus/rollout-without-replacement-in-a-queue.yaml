# A rollout had lost its replacement, and waited for a target that exceeded the quota (L9).
format: 1
seed: 1849875733486966211
lasts: 600000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":4,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_timeout":null,"max_in_flight":2,"max_pending_counts_queued":true,"ramp":{"fixed":{"every":1000,"size":1}},"start_timeout":null},"jitter":false,"other_groups":{"more_memory_timeout":60000,"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"on_change":false,"policy":"lowest_id"},"shrink":"asked"},"seed":2831813248}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":4}}
engine: {"drains-after":60000,"idle":true,"long-tasks":true,"registers-after":1000,"releases-excess":false}
happenings:
  - {"at":0,"shared-queue":{"pods":19,"shares":{"a":3,"b":4}}}
  - {"at":25000,"shared-queue":{"pods":15,"shares":{"a":3,"b":0}}}
  - {"at":234000,"wish":{"target":{"group":"a","target":8}}}
  - {"at":241000,"wish":{"target":{"group":"a","target":0}}}
  - {"at":276000,"short-lives":{"lasts":2708794,"life":44198}}
  - {"at":435000,"never-ready":916332}
  - {"at":435000,"wish":{"template":{"group":"a","version":2}}}
  - {"at":488000,"report":{"pod":27,"report":{"disrupted":3033}}}
  - {"at":511000,"wish":{"target":{"group":"a","target":8}}}
  - {"at":563000,"wish":{"target":{"group":"b","target":8}}}
