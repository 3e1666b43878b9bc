# SEE-2: a pod with an id that was never issued was seen deleted. Under its next lease the controller received replayed
# older events for the pod, mistook it for an executor of an earlier incarnation, and reported its end. Found by seed 70256
# (S13).
format: 1
seed: 13879116088468419206
lasts: 269245
lease: true
owner: false
config: {"engine":"none","jitter":false,"living":{"lease_duration":60000},"other_groups":{"resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"policy":{"highest":"gc"}}},"seed":689960978}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":116000,"deny":{"lasts":124009,"verb":"lease"}}
  - {"at":181000,"stranger":{"executor":{"ahead":-1,"group":"b","sequence":1000948}}}
  - {"at":238000,"pod":{"fate":"preempted","pod":19}}
  - {"at":247000,"call":{"fate":{"lands-late":58170},"verb":"list"}}
  - {"at":269000,"watch-replay":12}
