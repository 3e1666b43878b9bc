# S2: an abandoned claim create takes effect after the last listing of a shutdown, so the controller cannot know about the
# claim. Seed 310329.
format: 1
seed: 228422698280871027
lasts: 226579
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":2,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":"asked"}},"growing":{"max_in_flight":2,"register_timeout":60000,"request_timeout":5000,"start_timeout":null},"jitter":false,"other_groups":{"before_loss":false,"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":3106152614}
cluster: {"grace":5,"latency":400,"nodes":4,"pods-per-node":110,"schedule":1,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
ends-at: 158539
happenings:
  - {"at":69000,"call":{"fate":{"slow":4726},"verb":"delete"}}
  - {"at":71000,"call":{"fate":{"slow":15866},"verb":"claim"}}
  - {"at":149449,"pod":{"fate":"tainted","pod":177}}
