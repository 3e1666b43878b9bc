# S1: a listing that lacked all executors made an unclear create count as lost, but the invariant checker still counted its
# pod. Found by seed 9260.
format: 1
seed: 10156587682930391460
lasts: 259454
lease: true
owner: false
config: {"ending":{"missing_tolerance":5000,"overdue_after":5000,"stuck_after":60000},"growing":{"image_pull_patience":20000,"max_executors":8,"max_in_flight":8,"register_timeout":60000,"request_timeout":5000},"jitter":false,"other_groups":{"roll":{"policy":{"outlier":"gc"}}},"seed":4096762784}
cluster: {"grace":30,"latency":2,"nodes":4,"pods-per-node":110,"schedule":16,"start":100,"stop":10000}
groups: {"a":{"sidecar":false,"target":0},"b":{"sidecar":false,"target":0}}
engine: {"drains-after":10,"idle":true,"registers-after":10,"releases-excess":true}
happenings:
  - {"at":144000,"wish":{"target":{"group":"a","target":5}}}
  - {"at":161000,"list-partial":100}
  - {"at":222000,"watch-stall":null}
  - {"at":234000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":254000,"wish":{"target":{"group":"b","target":4}}}
