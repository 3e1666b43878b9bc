# S7, a checker bug: a pod ended twice while no controller was acting. Its status then showed only the second end, a failure,
# but the checker expected the cause of the first.
format: 1
seed: 14824506673045757533
lasts: 600000
lease: true
owner: false
config: {"engine":"none","jitter":false,"living":{"lease_duration":60000},"other_groups":{"roll":{"at_once":2,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1025521370}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":true,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":448000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":463000,"pod":{"fate":{"ends":"node_restarted/1"},"pod":208}}
  - {"at":564000,"pod":{"fate":{"ends":"ended_unseen/1"},"pod":116}}
