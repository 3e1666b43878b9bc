# S4: a retried create finds its pod, which is terminating by then, while the watch still shows earlier states. The
# controller discarded the newer state and treated the older events as new. Seed 16882.
format: 1
seed: 12368412088035864640
lasts: 578485
lease: true
owner: false
config: {"engine":"none","jitter":false,"seed":2262445390}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":240000,"call":{"fate":{"slow":12920},"verb":"create"}}
  - {"at":296000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":356000,"call":{"fate":{"slow":15594},"verb":"create"}}
  - {"at":472000,"wish":{"target":{"group":"b","target":1}}}
  - {"at":526000,"slow-stop":{"lasts":221332,"stop":178902}}
  - {"at":536000,"wish":{"suspend":true}}
  - {"at":550000,"watch-slow":{"by":14862,"lasts":27915}}
  - {"at":553000,"wish":{"suspend":false}}
  - {"at":563000,"pod":{"fate":"tainted","pod":129}}
