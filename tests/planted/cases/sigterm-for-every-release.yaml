# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 12755768870799358756
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":50,"nodes":3,"pods-per-node":110,"schedule":1,"start":8000,"stop":10000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":52517,"deployment":0,"ends-empty":false,"eviction-timeout":null,"has-proxy":true,"has-standing-budget":false,"interval":3000,"is-single-threaded":false,"max-eviction-timeout":null,"names-main-container":true,"releases":["good","never-listens","good","never-listens","crashes","good","never-ready","good"],"restarts-containers":true,"sidecar":2,"sigterm-versions":[1,8],"slots":8,"workers":"probed"},"lifetime":false,"restriction":false,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":24939,"fleet":{"container-crash":{"container":5,"is_lasting":false}}}
  - {"at":37626,"pause":8448}
  - {"at":74002,"wish":{"template":{"group":"workers","version":1}}}
  - {"at":106795,"fleet":{"partition":10741}}
  - {"at":148195,"pause":179344}
  - {"at":180606,"wish":{"template":{"group":"workers","version":3}}}
  - {"at":183720,"fleet":"delete"}
  - {"at":187869,"call":{"fate":{"lands-late":65016},"verb":"delete"}}
  - {"at":195325,"call":{"fate":{"lands-late":62202},"verb":"patch"}}
  - {"at":199247,"fleet":"apply"}
  - {"at":225109,"fleet":{"drain":[46,117897]}}
  - {"at":248635,"fleet":{"copy":27}}
