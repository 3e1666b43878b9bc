# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 11164707742014307919
lasts: 296170
lease: true
owner: false
config: {"growing":{"api_retry_max":2000,"avoid_nodes":{"after":1,"most":2,"within":60000},"avoided_node_timeout":null,"image_pull_timeout":null,"max_pending":3,"max_pending_counts_queued":true,"register_timeout":60000,"request_timeout":5000,"start_timeout":null},"jitter":false,"other_groups":{"before_loss":false,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":145895308,"shrinking":{"drain_timeout":60000,"pending_protection":10000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":249000,"watch-slow":{"by":13892,"lasts":292043}}
  - {"at":251000,"wish":{"target":{"group":"a","target":8}}}
  - {"at":296000,"wish":{"target":{"group":"a","target":4}}}
