# S7: of two executors that use one claim, the older is deleted (CLAIM). The same plan also drained it as idle, and the
# cause of the delete was lost. Seed 2180806.
format: 1
seed: 2239761969041069648
lasts: 600000
lease: true
owner: false
config: {"failing":{"backoff_after":1000000,"failure_window":300000,"healthy_after":0,"max_failures":20},"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}}},"growing":{"image_pull_patience":20000,"register_timeout":60000,"start_timeout":null},"jitter":false,"other_groups":{"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2}},"seed":63255887}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":8}}
engine: {"drains-after":10,"idle":true,"registers-after":5000,"releases-excess":false}
happenings:
  - {"at":115000,"second-controller":null}
  - {"at":431000,"list-partial":100}
  - {"at":431000,"watch-expire":null}
