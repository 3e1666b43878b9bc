# END-2: with keep_finished, a pod that its kubelet restarted in place was labeled as finished, and so kept running
# unobserved forever (L1).
format: 1
seed: 10798543008484946277
lasts: 600000
lease: true
owner: false
config: {"ending":{"keep_finished":true,"overdue_after":5000,"stuck_after":60000},"jitter":false,"other_groups":{"roll":{"at_once":2}},"seed":1879114587}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":418000,"second-controller":null}
  - {"at":421000,"pod":{"fate":"restarts","pod":63}}
  - {"at":529000,"wish":{"target":{"group":"a","target":0}}}
