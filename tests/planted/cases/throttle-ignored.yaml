# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 14507966766484214456
lasts: 518052
lease: true
owner: false
config: {"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_patience":20000,"max_executors":15,"max_in_flight":1,"max_pending":7,"max_pending_counts_queued":true},"jitter":false,"other_groups":{"roll":{"at_once":2,"policy":"lowest_id"}},"seed":744465908}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":215000,"call":{"fate":{"throttled":15000},"verb":"create"}}
  - {"at":217000,"call":{"fate":{"throttled":null},"verb":"create"}}
  - {"at":219000,"call":{"fate":{"throttled":15000},"verb":"create"}}
  - {"at":517000,"wish":{"target":{"group":"a","target":4}}}
