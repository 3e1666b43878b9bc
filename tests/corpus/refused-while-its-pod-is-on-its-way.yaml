# S1: an executor is reported as rejected (GROW-3), but an earlier attempt of its create takes effect later and is not
# observed. The controller cannot count that pod toward max_executors. Seed 773178.
format: 1
seed: 4475808909345452796
lasts: 582166
lease: true
owner: false
config: {"growing":{"max_executors":8,"register_timeout":60000,"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"replace":"after_termination","roll":{"at_once":2}},"seed":637458918}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":8}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":334000,"rejecting":235600}
  - {"at":357000,"call":{"fate":{"lands-late":32600},"verb":"create"}}
  - {"at":451000,"stranger":{"executor":{"ahead":0,"group":"a","sequence":1000600}}}
  - {"at":470000,"wish":{"suspend":true}}
  - {"at":483000,"stranger":{"malformed":"01-2"}}
  - {"at":485000,"call":{"fate":{"server-error-after":500},"verb":"create"}}
  - {"at":545000,"wish":{"suspend":false}}
  - {"at":576000,"watch-slow":{"by":50685,"lasts":125732}}
