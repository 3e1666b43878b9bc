# S7: the controller gives up on an executor and sends a delete with a revision precondition, but another client's delete
# comes first. The watch shows the pod terminating before the response arrives, and the cause determined then is final
# (END-1). Minimized from seed 2042177.
format: 1
seed: 4
lasts: 30000
lease: true
owner: false
config: {"growing":{"image_pull_patience":20000},"jitter":false}
cluster: {"grace":5,"latency":400,"nodes":1,"pods-per-node":110,"schedule":16,"start":8000,"stop":10000}
groups: {"a":{"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":100,"pull-error":{"lasts":85356,"percent":100}}
  - {"at":22880,"pod":{"fate":"stranger-deletes","pod":0}}
