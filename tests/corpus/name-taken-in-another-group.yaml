# GROW-3: a pod with the same name and labels but another group was mistaken for the requested pod (L1).
format: 1
seed: 17190642722106178909
lasts: 600000
lease: true
owner: false
config: {"engine":"none","failing":{"backoff_first":5000,"backoff_max":5000,"max_failures":1099511627776,"quota_retry":2000,"quota_retry_max":30000},"growing":{"avoid_nodes":null,"image_pull_patience":null,"register_timeout":60000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"resize":{"max":3221225472,"percent":10,"threshold":90}},"seed":1545980139}
cluster: {"grace":30,"latency":1500,"nodes":4,"pods-per-node":110,"schedule":1,"start":100,"stop":50}
groups: {"a":{"sidecar":true,"target":1},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":539000,"stranger":{"executor":{"ahead":0,"group":"b","sequence":16}}}
  - {"at":540000,"break":"a"}
