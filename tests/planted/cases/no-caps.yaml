# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE
format: 1
seed: 16647205702703222307
lasts: 600000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":1,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"max_unavailable":0,"min_tasks":0,"on_change":true,"policy":{"highest":"gc"},"progress_timeout":60000,"wait_for_ready":true},"shrink":{"idle":{"timeout":60000}}}},"jitter":false,"other_groups":{"more_memory_timeout":60000,"replace":"after_termination","resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2},"shrink":{"idle":{"timeout":60000}}},"seed":348728766}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings: []
