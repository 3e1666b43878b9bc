# S3, a checker bug: the only list that showed a new pod was set aside (SHRINK-5), so the controller correctly retried the
# unclear create. The model still took the pod for known.
format: 1
seed: 17722248700062848596
lasts: 579467
lease: true
owner: false
config: {"seed":3082264139}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":10}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":553000,"call":{"fate":{"server-error-after":500},"verb":"create"}}
  - {"at":557000,"call":{"fate":{"server-error":500},"verb":"create"}}
  - {"at":578000,"list-partial":30}
  - {"at":578399,"wish":{"target":{"group":"a","target":16}}}
  - {"at":578399,"watch-expire":null}
