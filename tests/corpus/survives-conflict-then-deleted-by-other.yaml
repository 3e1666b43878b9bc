# S7: an executor that did not register in time was refused, and then survived through a Conflict. Another client deleted it
# before it was seen again. It was reported as deleted_by_other, yet counted as a failure. Found by seed 44237.
format: 1
seed: 4443148620632007524
lasts: 420431
lease: true
owner: true
config: {"failing":{"backoff_after":1,"backoff_first":5000,"max_failures":1099511627776,"quota_retry_max":30000},"growing":{"image_pull_patience":20000,"max_in_flight":8,"register_timeout":60000,"request_timeout":5000},"jitter":false,"other_groups":{"roll":{"policy":{"highest":"gc"}}},"seed":2996772948}
cluster: {"grace":0,"latency":2,"nodes":4,"pods-per-node":110,"schedule":16,"start":8000,"stop":1000}
groups: {"a":{"sidecar":true,"target":4}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":12000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":17000,"crash":{"back":90000,"elsewhere":true}}
  - {"at":136000,"rejecting":144589}
  - {"at":170000,"owner-gone":16213}
  - {"at":365000,"call":{"fate":{"throttled":15000},"verb":"delete"}}
  - {"at":385000,"pod":{"fate":"event-lost","pod":184}}
  - {"at":395000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":408000,"sidecar":{"exit_code":0,"pod":246}}
  - {"at":420000,"pod":{"fate":"stranger-deletes","pod":207}}
