# S27: an earlier driver's create arrives after the move, and that driver's pod is deleted before the next list. The watch event leads to another move. Seed 10402389.
format: 1
seed: 1532995903225333207
lasts: 1408540
lease: true
owner: false
config: {"jitter":false,"seed":1721250096}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"deployment","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":false}
happenings:
  - {"at":701000,"wish":{"target":{"group":"b","target":2}}}
  - {"at":770000,"call":{"fate":{"twice":256102},"verb":"create"}}
  - {"at":941000,"report":{"pod":95,"report":"unhealthy"}}
  - {"at":956000,"report":{"pod":51,"report":"unhealthy"}}
  - {"at":1097000,"crash":{"back":1000,"elsewhere":true}}
  - {"at":1408000,"old-driver-pods-deleted":null}
