# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 618086836768591656
lasts: 362292
lease: true
owner: false
config: {"jitter":false,"seed":2583677698}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"b":{"sidecar":false,"target":0}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":true,"shutdown-limit":false}
happenings:
  - {"admission":{"admission":"refuses","lasts":836433,"subject":"secrets"},"at":0}
  - {"at":157000,"crash":{"back":1000,"elsewhere":false}}
  - {"at":362000,"wish":{"target":{"group":"b","target":1}}}
