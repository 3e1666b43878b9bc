# CLAIM: a late copy of a create waited for a deleted claim, but counted as serving because the earlier pod had registered
# (L1).
format: 1
seed: 5765939360954015879
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":false,"wait":false},"roll":{"policy":{"outlier":"gc"}}},"seed":716098815}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":41000,"second-controller":null}
  - {"at":86000,"outage":264057}
  - {"at":111000,"call":{"fate":{"twice":251591},"verb":"create"}}
  - {"at":394000,"pod":{"fate":"preempted","pod":74}}
  - {"at":494000,"pod":{"fate":"evicted","pod":49}}
