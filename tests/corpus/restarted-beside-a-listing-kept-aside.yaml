# S7: an executor fails and is restarted in place. A listing that shows it running is set aside (SHRINK-5), and the event
# for its failure arrives afterwards, so it is correctly reported lost. Seed 50199, size middle.
format: 1
seed: 15001342590723768220
lasts: 4315743
lease: true
owner: false
config: {"jitter":false,"other_groups":{"before_loss":false,"roll":{"at_once":2,"on_change":false}},"seed":3954056439,"shrinking":{"drain_timeout":60000,"pending_protection":0,"suspicious_loss":1}}
cluster: {"grace":5,"latency":400,"nodes":4,"pods-per-node":110,"schedule":1,"start":8000,"stop":10000}
groups: {"a":{"sidecar":false,"target":43},"b":{"sidecar":false,"target":1}}
engine: {"drains-after":60000,"idle":true,"registers-after":10,"releases-excess":false}
absurd: true
happenings:
  - {"at":4061000,"pod":{"fate":"tainted","pod":4}}
  - {"at":4062000,"pod":{"fate":"tainted","pod":233}}
  - {"at":4079674,"pause":172902}
  - {"at":4136000,"pod":{"fate":"restarts","pod":46}}
  - {"at":4193000,"watch-shuffle":{"by":8874,"lasts":198932}}
  - {"at":4217000,"pod":{"fate":"evicted","pod":254}}
  - {"at":4240000,"call":{"fate":{"lands-late":22684},"verb":"list"}}
