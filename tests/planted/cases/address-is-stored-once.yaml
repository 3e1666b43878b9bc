# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 4946393553227888212
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"percent":200},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":5,"latency":400,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":10000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":false,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":true,"interval":2000,"is-single-threaded":true,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","good","good","good","good","good"],"restarts-containers":true,"sidecar":null,"sigterm-versions":[0,0],"slots":1,"workers":"probed"},"lifetime":false,"restriction":false,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":63281,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":77648,"wish":{"target":{"group":"workers","target":4}}}
  - {"at":83583,"call":{"fate":{"slow":5293},"verb":"delete"}}
  - {"at":86633,"watch-stall":null}
  - {"at":95520,"fleet":{"drain":[48,100458]}}
  - {"at":176604,"fleet":{"reboot":17}}
  - {"at":184316,"call":{"fate":"reply-lost","verb":"lease"}}
  - {"at":203475,"watch-stall":null}
  - {"at":250883,"call":{"fate":{"slow":15671},"verb":"delete"}}
  - {"at":278929,"fleet":{"drain":[36,22389]}}
