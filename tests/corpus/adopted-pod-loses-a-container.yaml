# An adopted pod lost a container, and was deleted before its other worker could report a task (W1).
format: 1
seed: 3432509387622656506
lasts: 253502
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"percent":200},"max_surge":{"percent":25},"max_unavailable":{"count":1},"min_ready":0,"previous_template":null,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":5,"latency":50,"nodes":3,"pods-per-node":110,"schedule":1,"start":2000,"stop":1000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":true,"eviction-timeout":40809,"has-proxy":false,"has-standing-budget":true,"interval":3000,"is-single-threaded":false,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","never-ready","crashes","good","never-listens","good"],"restarts-containers":false,"sidecar":null,"sigterm-versions":[0,0],"slots":1,"workers":{"reporting":2}},"lifetime":false,"restriction":false,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":2716,"wish":{"template":{"group":"workers","version":2}}}
  - {"at":13744,"watch-stall":null}
  - {"at":13745,"fleet":{"reboot":56}}
  - {"at":43000,"fleet":{"container-crash":{"container":5,"is_lasting":true}}}
  - {"at":67000,"fleet":{"drain":[4,80119]}}
  - {"at":83899,"wish":{"template":{"group":"workers","version":3}}}
  - {"at":87410,"crash":{"back":10180,"elsewhere":false}}
  - {"at":87430,"storm":{"lasts":270751,"percent":80}}
  - {"at":175000,"call":{"fate":"reply-lost","verb":"patch"}}
  - {"at":226000,"fleet":{"container-crash":{"container":39,"is_lasting":false}}}
  - {"at":238000,"crash":{"back":0,"elsewhere":false}}
