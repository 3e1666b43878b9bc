# S1: a crashed driver's delete of a claim takes effect after the next driver has given the claim to a pod, so that pod is
# replaced. Seed 8050848.
format: 1
seed: 1192082048654581090
lasts: 587094
lease: true
owner: false
config: {"ending":{"keep_finished":true,"missing_tolerance":5000,"overdue_after":5000},"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":true},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":false,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":5000}}}},"growing":{"avoid_nodes":null,"image_pull_patience":20000,"image_pull_timeout":600000,"max_in_flight":1,"start_timeout":120000},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"roll":{"on_change":false}},"seed":1350526311,"seeing":{"relist_every":60000,"watch_silence":75000}}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":129000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":149000,"outage":282964}
  - {"at":259000,"call":{"fate":{"throttled":15000},"verb":"claim"}}
  - {"at":263000,"call":{"fate":{"lands-late":45000},"verb":"patch"}}
  - {"at":263000,"call":{"fate":{"lands-late":76223},"verb":"claim"}}
  - {"at":265000,"call":{"fate":{"lands-late":36476},"verb":"delete"}}
  - {"at":266000,"call":{"fate":{"lands-late":60000},"verb":"delete"}}
  - {"at":269000,"call":{"fate":{"lands-late":32869},"verb":"create"}}
  - {"at":288000,"pod":{"fate":"stranger-forces","pod":209}}
  - {"at":289000,"pod":{"fate":"stranger-forces","pod":100}}
  - {"at":293000,"pod":{"fate":"stranger-forces","pod":84}}
  - {"at":309000,"gated":728807}
  - {"at":311000,"crash-at-effect":{"after":true,"back":0,"nth":3}}
  - {"at":374000,"wish":{"remove":"b"}}
  - {"at":377000,"pod":{"fate":"preempted","pod":105}}
  - {"at":377000,"wish":{"remove":"a"}}
  - {"at":405000,"pod":{"fate":"out-of-memory","pod":74}}
  - {"at":495000,"wish":{"target":{"group":"a","target":2}}}
  - {"at":502000,"wish":{"target":{"group":"b","target":2}}}
