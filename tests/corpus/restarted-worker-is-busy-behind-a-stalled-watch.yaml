# A restarted worker's report looked late, so the operator took the busy worker for an idle one that cannot reach it (W1).
format: 1
seed: 3390936291232000488
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":1},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":400,"nodes":3,"pods-per-node":110,"schedule":200,"start":2000,"stop":10000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":true,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":7000,"is-single-threaded":true,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","good","never-ready","good","never-listens","good"],"restarts-containers":true,"sidecar":null,"sigterm-versions":[0,0],"slots":1,"workers":{"reporting":1}},"lifetime":false,"restriction":false,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":24181,"watch-stall":null}
  - {"at":24182,"fleet":{"reboot":2}}
  - {"at":26221,"fleet":{"copy":45}}
  - {"at":36685,"wish":{"template":{"group":"workers","version":5}}}
  - {"at":83214,"fleet":{"container-crash":{"container":60,"is_lasting":false}}}
  - {"at":134728,"fleet":{"copy":61}}
  - {"at":134822,"crash":{"back":0,"elsewhere":false}}
  - {"at":161998,"crash":{"back":0,"elsewhere":true}}
  - {"at":162948,"fleet":{"drain":[22,23048]}}
  - {"at":179318,"crash":{"back":0,"elsewhere":false}}
  - {"at":202645,"fleet":{"drain":[16,31380]}}
  - {"at":203808,"wish":{"target":{"group":"workers","target":2}}}
  - {"at":221291,"fleet":{"uninstall":{"back":24371,"moves":true}}}
  - {"at":298472,"fleet":{"container-crash":{"container":48,"is_lasting":false}}}
