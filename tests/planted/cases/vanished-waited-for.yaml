# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 6265063713388027120
lasts: 600000
lease: true
owner: false
config: {"growing":{"avoid_nodes":{"lasts":60000,"most":2,"within":60000},"avoided_node_timeout":0,"image_pull_patience":20000,"image_pull_timeout":600000,"max_in_flight":2,"register_timeout":60000,"request_timeout":5000,"start_timeout":60000},"jitter":false,"other_groups":{"before_loss":false,"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2},"shrink":{"idle":{"timeout":5000}}},"seed":954388343}
cluster: {"grace":0,"latency":5,"nodes":2,"pods-per-node":110,"schedule":200,"start":8000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1},"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":61000,"call":{"fate":"unauthorized","verb":"create"}}
  - {"at":350000,"call":{"fate":"unauthorized","verb":"create"}}
  - {"at":379000,"engine":{"late":{"by":231218,"lasts":40953}}}
  - {"at":384000,"pod":{"fate":"completes","pod":112}}
  - {"at":384961,"crash-at-effect":{"after":true,"back":1000,"nth":5}}
  - {"at":396000,"pod":{"fate":"completes","pod":32}}
  - {"at":468000,"watch-stall":null}
  - {"at":543000,"pod":{"fate":"preempted","pod":127}}
