# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 5865418874267151987
lasts: 168502
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":0},"min_ready":0,"previous_template":null,"restart_containers":false,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"jitter":false,"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"workers":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":3,"ends-empty":false,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":5000,"is-single-threaded":true,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","never-listens","good","good","good","good","never-listens","good"],"restarts-containers":false,"sidecar":null,"sigterm-versions":[0,0],"slots":1,"workers":{"reporting":2}},"lifetime":false,"restriction":false,"secrets":false,"shutdown-limit":false}
happenings: []
