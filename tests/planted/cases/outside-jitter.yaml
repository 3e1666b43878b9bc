# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6718751103090201147
lasts: 600000
lease: true
owner: true
config: {"engine":"none","failing":{"backoff_after":1,"backoff_max":60000,"backoff_window":60000,"failure_window":null,"healthy_after":0,"quota_retry":2000,"rejection_retries":0,"short_life":null},"groups":{"a":{"before_loss":true,"claims":null,"fallbacks":[{"after":120000,"template":0}],"fallbacks_urgent_after":15000,"max_pending":5,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_patience":20000,"image_pull_timeout":null,"max_executors":15,"max_in_flight":8,"max_pending_counts_queued":true,"request_timeout":5000,"start_timeout":null},"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"replace":"after_termination","roll":{"at_once":2,"policy":"lowest_id"}},"seed":3698035378,"seeing":{"check_all_containers":true,"relist_every":60000,"watch_silence":75000},"shrinking":{"pending_protection":0,"suspicious_loss":null}}
cluster: {"grace":30,"latency":5,"nodes":2,"pods-per-node":110,"schedule":200,"start":8000,"stop":1000}
groups: {"a":{"sidecar":false,"spot":true,"target":2}}
engine: {"drains-after":10,"idle":true,"registers-after":10,"releases-excess":false}
happenings:
  - {"at":146386,"report":{"pod":204,"report":{"metric":{"name":"memory","value":268435456}}}}
  - {"at":202501,"spot-wave":2887392}
  - {"at":204680,"report":{"pod":157,"report":{"idle":-1}}}
  - {"at":283838,"outage":144319}
  - {"at":293409,"wish":{"target":{"group":"a","target":5}}}
  - {"at":383592,"outage":150000}
  - {"at":384103,"outage":243544}
  - {"at":387538,"outage":37843}
  - {"at":389521,"wish":{"target":{"group":"a","target":1}}}
  - {"at":424092,"report":{"pod":144,"report":"busy"}}
  - {"at":440935,"outage":17641}
  - {"at":444765,"wish":{"target":{"group":"a","target":3}}}
  - {"at":480280,"report":{"pod":81,"report":{"metric":{"name":"gc","value":601}}}}
  - {"at":504374,"never-ready":90973}
  - {"at":504375,"wish":{"template":{"group":"a","version":2}}}
  - {"at":507869,"wish":{"target":{"group":"a","target":4}}}
