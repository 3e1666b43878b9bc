# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14640843130864284148
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"percent":200},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":5,"latency":2,"nodes":3,"pods-per-node":110,"schedule":1,"start":8000,"stop":1000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":3,"ends-empty":false,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":4000,"is-single-threaded":true,"max-eviction-timeout":52989,"names-main-container":true,"releases":["good","good","good","crashes","crashes","crashes","good","good"],"restarts-containers":true,"sidecar":1,"sigterm-versions":[3,8],"slots":1,"workers":{"pool":{"respawns":false}}},"lifetime":false,"restriction":false,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":22972,"fleet":{"drain":[4,39313]}}
  - {"at":71273,"fleet":{"partition":20488}}
  - {"at":88075,"wish":{"target":{"group":"workers","target":4}}}
  - {"at":92658,"wish":{"target":{"group":"workers","target":4}}}
  - {"at":110668,"fleet":{"recycled-program":20}}
  - {"at":122236,"wish":{"template":{"group":"workers","version":4}}}
  - {"at":124602,"wish":{"target":{"group":"workers","target":3}}}
  - {"at":151060,"pause":248448}
  - {"at":161814,"fleet":{"reboot":14}}
  - {"at":284737,"pause":145289}
  - {"at":298755,"fleet":{"reboot":61}}
