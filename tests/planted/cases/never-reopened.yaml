# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16305140800387316490
lasts: 600000
lease: false
owner: false
config: {"groups":{"c":{"before_loss":false,"claims":null,"max_pending":null,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":200000,"max_unavailable":8,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":600000,"wait_for_ready":true},"shrink":{"idle":{"timeout":5000}}}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"roll":{"at_once":2,"policy":{"outlier":"gc"}},"shrink":{"idle":{"timeout":60000}}},"seed":1088501863}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings: []
