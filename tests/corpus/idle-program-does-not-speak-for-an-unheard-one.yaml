# W1: after a failover, one container reports idle and crashes, while the other is silent during its task. The pod does not count as unreachable. Seed 8601620.
format: 1
seed: 453384628267881923
lasts: 192559
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":1},"max_surge":{"percent":25},"max_unavailable":{"count":1},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"jitter":false,"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":50,"nodes":3,"pods-per-node":110,"schedule":200,"start":8000,"stop":50}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":3,"ends-empty":true,"eviction-timeout":10000,"has-proxy":false,"has-standing-budget":false,"interval":2000,"is-single-threaded":true,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","crashes","never-listens","crashes","good","good"],"restarts-containers":true,"sidecar":null,"sigterm-versions":[3,8],"slots":1,"workers":{"reporting":2}},"lifetime":false,"restriction":false,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":11000,"fleet":{"drain":[38,94168]}}
  - {"at":25000,"fleet":{"container-crash":{"container":50,"is_lasting":true}}}
  - {"at":27032,"wish":{"template":{"group":"workers","version":6}}}
  - {"at":36000,"wish":{"target":{"group":"workers","target":2}}}
  - {"at":133000,"crash":{"back":0,"elsewhere":false}}
  - {"at":155000,"wish":{"target":{"group":"workers","target":4}}}
  - {"at":160000,"fleet":{"container-crash":{"container":57,"is_lasting":true}}}
  - {"at":162000,"fleet":{"container-crash":{"container":27,"is_lasting":true}}}
