# L1, GROW-2: create slots became free one at a time, and each round began with the first group by name. A broken group
# without backoff got every slot, and the other group never got its one executor. Manually minimized from seeds 13941 and
# 43940.
format: 1
seed: 1
lasts: 10000
lease: true
owner: false
config: {"ending":{"overdue_after":60000,"stuck_after":60000},"failing":{"backoff_window":0,"max_failures":1099511627776},"growing":{"avoid_nodes":null,"image_pull_patience":null,"max_in_flight":1,"start_timeout":60000,"register_timeout":60000},"jitter":false,"seed":1}
cluster: {"grace":5,"latency":3000,"nodes":2,"pods-per-node":110,"schedule":16,"start":10,"stop":50}
groups: {"a":{"sidecar":false,"target":8},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":0,"break":"a"}
