# SEE-4: a proxy repeated a refused create, and its relabeled pod was taken for a foreign one (S7).
format: 1
seed: 7984247722609094396
lasts: 492824
lease: true
owner: false
config: {"failing":{"backoff_after":1,"backoff_max":60000,"backoff_window":60000,"failure_window":null,"max_failures":3,"on_max_failures":"back_off","quota_retry":1000,"short_life":null},"jitter":false,"other_groups":{"roll":{"at_once":2,"policy":"lowest_id"}},"seed":3435110463}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":227000,"call":{"fate":{"twice":54518},"verb":"create"}}
  - {"at":240000,"deny":{"lasts":234224,"verb":"create"}}
  - {"at":429000,"wish":{"target":{"group":"a","target":3}}}
  - {"at":478000,"labels-replaced":129744}
