# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 15588661921736836898
lasts: 300000
lease: true
owner: false
config: {"failing":{"backoff_first":2000,"backoff_max":30000,"quota_retry":2000,"quota_retry_max":30000},"groups":{"workers":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":null,"report_timeout":30000,"service":{"max_draining":{"count":4294967295},"max_surge":{"percent":25},"max_unavailable":{"count":1},"min_ready":0,"previous_template":null,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"start_timeout":null},"seeing":{"check_all_containers":true,"relist_every":60000},"shrinking":{"drain_timeout":18446744073709551615}}
cluster: {"grace":30,"latency":2,"nodes":3,"pods-per-node":110,"schedule":200,"start":8000,"stop":10000}
groups: {"workers":{"sidecar":false,"target":3}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","fleet":{"busy-timeout":null,"deployment":0,"ends-empty":false,"eviction-timeout":null,"has-proxy":false,"has-standing-budget":false,"interval":5000,"is-single-threaded":false,"max-eviction-timeout":null,"names-main-container":false,"releases":["good","good","good","good","good","good","good","good"],"restarts-containers":true,"sidecar":null,"sigterm-versions":[0,0],"slots":2,"workers":{"reporting":2}},"lifetime":false,"restriction":false,"secrets":true,"shutdown-limit":false}
happenings:
  - {"at":28650,"fleet":{"recycled-program":50}}
  - {"at":32461,"storm":{"lasts":87479,"percent":80}}
  - {"at":39401,"storm":{"lasts":40626,"percent":80}}
  - {"at":47127,"crash":{"back":0,"elsewhere":true}}
  - {"at":107625,"call":{"fate":"reply-lost","verb":"list"}}
  - {"at":108660,"fleet":"descheduler"}
  - {"at":108850,"fleet":{"container-crash":{"container":63,"is_lasting":false}}}
  - {"at":115122,"fleet":{"partition":6931}}
  - {"at":140097,"fleet":{"container-crash":{"container":60,"is_lasting":true}}}
  - {"at":152228,"fleet":{"uninstall":{"back":28820,"moves":false}}}
  - {"at":167310,"fleet":{"container-crash":{"container":55,"is_lasting":true}}}
  - {"at":191992,"wish":{"template":{"group":"workers","version":5}}}
  - {"at":193766,"fleet":"restore"}
  - {"at":268625,"fleet":{"recycled-program":51}}
