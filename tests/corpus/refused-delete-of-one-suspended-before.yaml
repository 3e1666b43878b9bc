# S4: the delete of an executor released for a suspension is refused, and retried after the suspension has ended. The
# invariant checker required another reason for the retry. Seed 2107855.
format: 1
seed: 7920188534147256529
lasts: 558052
lease: true
owner: false
config: {"jitter":false,"seed":2758435972}
cluster: {"grace":0,"latency":5,"nodes":1,"pods-per-node":110,"schedule":1,"start":100,"stop":1000}
groups: {"b":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
absurd: true
happenings:
  - {"at":373000,"node-lost":{"back":271257,"node":0}}
  - {"at":410000,"deny":{"lasts":132399,"verb":"list"}}
  - {"at":417000,"deny":{"lasts":274362,"verb":"delete"}}
  - {"at":458000,"report":{"pod":10,"report":"release"}}
  - {"at":463000,"wish":{"suspend":true}}
  - {"at":518000,"crash-at-effect":{"after":true,"back":20000,"nth":0}}
  - {"at":533000,"wish":{"remove":"b"}}
  - {"at":542000,"wish":{"target":{"group":"b","target":0}}}
