# A late create brought back a released executor's pod, and the next controller kept it (S21).
format: 1
seed: 15211690072118224983
lasts: 7022953
lease: true
owner: false
config: {"growing":{"application_exit_codes":[1],"avoid_nodes":{"after":2,"lasts":60000,"within":60000},"avoided_node_timeout":null,"image_pull_patience":20000,"max_in_flight":1,"max_pending":48,"start_timeout":null},"jitter":false,"living":{"lease_duration":60000},"other_groups":{"roll":{"at_once":2},"shrink":"asked"},"seed":3926453244}
cluster: {"grace":0,"latency":400,"nodes":6,"pods-per-node":110,"schedule":16,"start":8000,"stop":50}
groups: {"a":{"sidecar":false,"target":0},"b":{"sidecar":false,"target":18}}
engine: {"drains-after":60000,"idle":true,"registers-after":5000,"releases-excess":true}
absurd: true
happenings:
  - {"at":626000,"late-engine":{"by":4000,"lasts":24447}}
  - {"at":626000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":4448000,"pod":{"fate":"restarts","pod":156}}
  - {"at":5888000,"wish":{"target":{"group":"b","target":15}}}
  - {"at":6588000,"wish":{"target":{"group":"a","target":23}}}
  - {"at":6722000,"call":{"fate":{"twice":105737},"verb":"create"}}
  - {"at":6734000,"call":{"fate":{"twice":254603},"verb":"create"}}
  - {"at":6754000,"late-engine":{"by":12127,"lasts":204917}}
  - {"at":6754000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":6838000,"late-engine":{"by":21913,"lasts":69830}}
  - {"at":6838000,"crash":{"back":0,"elsewhere":false}}
  - {"at":6896000,"crash":{"back":20000,"elsewhere":false}}
