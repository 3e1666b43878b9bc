# SEE-2: a listing that was set aside for its losses was treated as never seen. An older listing from a lagging replica was
# therefore applied, and executors were reported lost (S13).
format: 1
seed: 5604707137182087498
lasts: 6962101
lease: true
owner: false
config: {"jitter":false,"other_groups":{"before_loss":false,"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":36346879}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":6596000,"wish":{"target":{"group":"b","target":11}}}
  - {"at":6603000,"second-owner":192425}
  - {"at":6632000,"late-engine":{"by":26096,"lasts":214710}}
  - {"at":6632000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":6675000,"outage":283927}
  - {"at":6781000,"list-stale":3}
