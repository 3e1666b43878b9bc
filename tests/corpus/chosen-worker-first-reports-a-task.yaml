# An adopted worker that had never reported was chosen, and its first report, busy, ended its time to say so (W1).
format: 1
seed: 17081195208105802972
lasts: 71084
lease: true
owner: false
config: {"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"jitter":false}
cluster: {"grace":0,"latency":50,"nodes":3,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":false,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":2000,"is-single-threaded":false,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","never-listens","crashes","never-listens","good","good","good"],"restarts-containers":true,"sidecar":null,"sigterm-versions":[0,0],"slots":1,"workers":{"reporting":1}},"lifetime":false,"restriction":false,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":6000,"fleet":"delete"}
  - {"at":17000,"fleet":"apply"}
  - {"at":18000,"crash":{"back":22431,"elsewhere":true}}
  - {"at":37000,"wish":{"target":{"group":"workers","target":2}}}
