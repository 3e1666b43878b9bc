# S1: a rollout to another template continued after the template was reverted. It created replacements from the template
# that the old executors already had, one too many. Manually minimized from seed 47714.
format: 1
seed: 1
lasts: 40000
lease: true
owner: false
config: {"growing":{"max_executors":2},"jitter":false,"seed":1}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":10000,"wish":{"template":{"group":"b","version":1}}}
  - {"at":10100,"crash":{"back":0,"elsewhere":false}}
  - {"at":15000,"second-controller":null}
  - {"at":16000,"wish":{"template":{"group":"b","version":0}}}
  - {"at":17000,"crash":{"back":90000,"elsewhere":false}}
  - {"at":18000,"wish":{"target":{"group":"a","target":0}}}
