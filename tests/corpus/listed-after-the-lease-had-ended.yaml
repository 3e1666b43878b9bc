# CLAIM: the first listing of a stalled controller arrived after its lease had expired. Since a listing's claims arrive
# after its pods, the controller considered its claims deleted and all executors without a claim. When it led again, it
# deleted them. Found by seed 78945 (S1, S10).
format: 1
seed: 462449762710710445
lasts: 6063629
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":false,"policy":"lowest_id"},"shrink":"asked"}},"growing":{"image_pull_patience":20000,"max_in_flight":2,"max_pending":10,"register_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"policy":"lowest_id"},"shrink":{"idle":{"timeout":5000}}},"seed":3598104525}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":5351000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":5793000,"replica-lag":{"by":11194,"lasts":151572}}
  - {"at":5863000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":5898000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":5915000,"pause":146477}
