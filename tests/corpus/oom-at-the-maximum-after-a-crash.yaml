# S14: the driver crashed before it had saved the raised size, and then an executor that was already at the maximum ran out of
# memory. The next driver replaced it at the template's size. Minimized from seed 32283 of size small.
format: 1
seed: 1829951747577452284
lasts: 270148
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_disk":{"max":2147483648,"percent":110},"more_memory":{"max":4294967296,"percent":200},"more_memory_for_all":true,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"policy":"lowest_id"}},"seed":1998308553,"seeing":{"check_all_containers":true,"relist_every":60000,"watch_silence":75000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":42000,"watch-expire":null}
  - {"at":57000,"outgrown":{"lasts":2804858,"memory":2147483648}}
  - {"at":59000,"watch-slow":{"by":11482,"lasts":29741}}
  - {"at":73000,"watch-expire":null}
  - {"at":105000,"watch-stall":null}
  - {"at":158000,"pod":{"fate":{"fails":1},"pod":139}}
  - {"at":165000,"wish":{"target":{"group":"a","target":8}}}
  - {"at":186000,"crash":{"back":90000,"elsewhere":false}}
