# A create waited for another group's turn, and was sent with the size from before an OOM kill (S14).
format: 1
seed: 12538688342117738739
lasts: 1724555
lease: true
owner: false
config: {"engine":"none","groups":{"c":{"before_loss":true,"claims":null,"max_pending":4,"more_disk":{"max":2147483648,"percent":150},"more_memory":{"max":2147483648,"percent":110},"more_memory_timeout":60000,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":"asked"}},"growing":{"avoid_nodes":null,"avoided_node_timeout":0,"image_pull_patience":20000,"max_in_flight":2,"register_timeout":60000,"start_timeout":null},"jitter":false,"other_groups":{"before_loss":false,"more_memory_timeout":60000,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":"lowest_id"}},"seed":1498276554}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":3},"b":{"sidecar":false,"target":0},"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":true}
happenings:
  - {"at":723000,"memory-quota":{"lasts":3572229,"memory":4563402752}}
  - {"at":790000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":940000,"pause":119766}
  - {"at":1082000,"wish":{"target":{"group":"c","target":4}}}
  - {"admission":{"admission":"fails","lasts":398412,"subject":"secrets"},"at":1082000}
  - {"at":1110000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":1126000,"pod":{"fate":"preempted","pod":13}}
  - {"at":1182000,"outgrown":{"lasts":900000,"memory":1610612736}}
