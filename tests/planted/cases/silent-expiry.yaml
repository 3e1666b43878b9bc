# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 17207383620087034894
lasts: 1781501
lease: true
owner: false
config: {"jitter":false,"seed":1573931670}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"at":1182000,"pause":93119}
  - {"at":1217000,"pause":322290}
  - {"at":1298000,"credentials-expire":643109}
