# L1: the older of two controllers shut down the fleet, but its process stayed alive. When the newer controller died, no
# controller was restarted. Found by seed 9960.
format: 1
seed: 14106893733719383437
lasts: 600000
lease: true
owner: false
config: {"jitter":false,"seed":1912709079}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
ends: "delete"
ends-at: 245769
happenings:
  - {"at":213000,"outage":96579}
  - {"at":300000,"second-controller":null}
  - {"at":301000,"pause":202234}
  - {"at":415000,"outage":100268}
  - {"at":514000,"call":{"fate":{"lands-late":67470},"verb":"lease"}}
  - {"at":584000,"crash":{"back":0,"elsewhere":false}}
