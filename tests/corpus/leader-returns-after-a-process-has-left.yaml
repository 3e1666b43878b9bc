# A controller that led again restored the record of a process that had left under another one (W2).
format: 1
seed: 13457870668884480699
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"jitter":false,"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"workers":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":true,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":3000,"is-single-threaded":false,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","never-listens","good","never-listens","good","good"],"restarts-containers":true,"sidecar":1,"sigterm-versions":[0,0],"slots":1,"workers":{"pool":{"respawns":true}}},"lifetime":false,"restriction":false,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":42000,"crash":{"back":25619,"elsewhere":true}}
  - {"at":54000,"crash":{"back":0,"elsewhere":true}}
  - {"at":73000,"wish":{"target":{"group":"workers","target":3}}}
  - {"at":165000,"lease-taken":0}
  - {"at":245000,"wish":{"target":{"group":"workers","target":2}}}
  - {"at":257000,"crash":{"back":0,"elsewhere":false}}
