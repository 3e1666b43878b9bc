# S1: a first listing shows an executor whose container has exited and is about to restart in its pod. The executor has
# ended (SEE-1), but the invariant checker counted the restarted pod. Seed 9102559, size middle.
format: 1
seed: 13057917388106659970
lasts: 6017269
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"replace":"after_termination","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"}},"shrink":"asked"}},"growing":{"max_in_flight":1,"request_timeout":5000,"start_timeout":60000},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"replace":"after_termination","roll":{"at_once":2}},"seed":2258265525,"seeing":{"watch_silence":75000}}
cluster: {"grace":0,"latency":400,"nodes":6,"pods-per-node":110,"schedule":16,"start":8000,"stop":50}
groups: {"a":{"sidecar":true,"target":15},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":3024000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":3194000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":3642000,"pod":{"fate":"restarts","pod":98}}
  - {"at":4531000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":4850000,"wish":{"target":{"group":"a","target":4}}}
  - {"at":5111000,"pod":{"fate":"tainted","pod":47}}
  - {"at":5112000,"wish":{"target":{"group":"a","target":16}}}
  - {"at":5148000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":5368000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":5738000,"replica-lag":{"by":19456,"lasts":159030}}
  - {"at":5836000,"wish":{"target":{"group":"a","target":21}}}
  - {"at":5862940,"crash":{"back":90000,"elsewhere":true}}
  - {"at":6015000,"pod":{"fate":"restarts","pod":249}}
  - {"at":6016000,"pod":{"fate":"restarts","pod":149}}
