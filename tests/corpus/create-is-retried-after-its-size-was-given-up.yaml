# MORE: a create that is retried after its size was given up is no new executor, so S14 requires no more memory of it. Seed 1001472.
format: 1
seed: 18298545740257032416
lasts: 963073
lease: true
owner: false
config: {"engine":"none","failing":{"backoff_first":5000,"backoff_max":60000,"backoff_window":60000,"failure_window":null,"max_failures":1099511627776,"quota_retry":2000,"rejection_retries":3,"short_life":null},"groups":{"b":{"before_loss":false,"claims":null,"max_pending":null,"more_disk":{"max":4294967296,"percent":150},"more_memory":{"max":4294967296,"percent":110},"more_memory_steps":[{"memory":1610612736,"variables":{"HEAP":"1g"}}],"more_memory_timeout":300000,"replace":"at_once","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":null,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"max_pending":20,"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"outlier":"gc"}}},"seed":3746885463}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":9},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":141000,"memory-quota":{"lasts":1691844,"memory":41875931136}}
  - {"at":691000,"outgrown":{"lasts":456647,"memory":3221225472}}
  - {"at":768000,"unschedulable":176785}
  - {"at":850000,"wish":{"target":{"group":"b","target":23}}}
