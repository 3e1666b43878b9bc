# LIVE-2: a paused controller is resumed after another one has saved a suspension. The late answer to an earlier renewal
# does not let that suspension replace the newer request. Seed 6377.
format: 1
seed: 11528482338960185741
lasts: 300000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":true,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":0,"every":null,"max_unavailable":1,"min_tasks":0,"on_change":true,"policy":"oldest","progress_timeout":600000,"wait_for_ready":true},"self_reporting":{"busy_timeout":48000,"report_timeout":15000,"service":{"max_draining":{"count":1},"max_surge":{"percent":100},"max_unavailable":{"count":0},"min_ready":5000,"previous_template":0,"restart_containers":true,"wait_for_reports":true}},"shrink":{"idle":{"timeout":0}}}},"jitter":false,"seed":883795163}
cluster: {"grace":5,"latency":400,"nodes":1,"pods-per-node":110,"schedule":1,"start":100,"stop":50}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":18524,"wish":{"template":{"group":"a","version":2}}}
  - {"at":53000,"wish":{"template":{"group":"a","version":0}}}
  - {"at":54555,"crash":{"back":0,"elsewhere":false}}
  - {"at":75542,"pause":241147}
  - {"at":118000,"wish":{"suspend":true}}
  - {"at":133000,"second-controller":null}
  - {"at":137000,"pause":28634}
  - {"at":175000,"crash-at-effect":{"after":false,"back":1000,"nth":0}}
