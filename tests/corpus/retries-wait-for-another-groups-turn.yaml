# A group's retries waited for another group's turn, and the status gave no reason (O1).
format: 1
seed: 16057602432282354857
lasts: 888041
lease: true
owner: false
config: {"failing":{"backoff_after":5,"backoff_first":5000,"failure_window":null,"healthy_after":0,"max_failures":100000,"on_max_failures":"halt","quota_retry":2000,"rejection_retries":null},"growing":{"avoid_nodes":null,"avoided_node_timeout":null,"image_pull_timeout":null,"max_in_flight":2,"max_pending_counts_queued":true},"jitter":false,"other_groups":{"max_pending":5,"more_memory_timeout":60000,"roll":{"on_change":false,"policy":"lowest_id"},"shrink":"asked"},"seed":1818986213}
cluster: {"grace":0,"latency":400,"nodes":3,"pods-per-node":110,"schedule":1,"start":100,"stop":10000}
groups: {"a":{"sidecar":false,"spot":true,"target":4},"q0":{"sidecar":false,"target":2},"q1":{"sidecar":false,"target":2},"q2":{"sidecar":false,"target":2},"q3":{"sidecar":false,"target":1},"q4":{"sidecar":false,"target":2},"q5":{"sidecar":false,"target":2},"q6":{"sidecar":false,"target":2},"q7":{"sidecar":false,"target":2},"q8":{"sidecar":false,"target":1},"q9":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":"fails","lasts":439663,"subject":"secrets"},"at":0}
  - {"at":338000,"wish":{"target":{"group":"q8","target":4}}}
  - {"at":349000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":858000,"quota":{"lasts":138304,"pods":3}}
  - {"at":870341,"pod":{"fate":"stranger-forces","pod":177}}
  - {"at":873000,"spot-wave":490945}
