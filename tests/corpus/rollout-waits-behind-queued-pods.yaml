# A group that filled its quota never created the replacement, because queued pods used up its max_pending (L9).
format: 1
seed: 7112007892359594332
lasts: 2400000
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":null,"max_pending":5,"more_memory_timeout":300000,"replace":"at_once","resize":null,"roll":{"at_once":2,"every":1800000,"max_unavailable":0,"min_tasks":2,"on_change":true,"policy":{"outlier":"gc"},"progress_timeout":null,"wait_for_ready":false},"shrink":"asked"}},"jitter":false,"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"more_memory_timeout":60000,"resize":{"max":null,"percent":10,"threshold":90},"shrink":"asked"},"seed":352035585}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
protections: {"annotations":false,"driver":"outside","lifetime":true,"restriction":true,"secrets":false,"shutdown-limit":true}
happenings:
  - {"at":0,"shared-queue":{"pods":13,"shares":{"a":1}}}
  - {"at":1492000,"wish":{"template":{"group":"a","version":1}}}
  - {"at":1872000,"second-controller":null}
  - {"at":1905000,"wish":{"template":{"group":"a","version":0}}}
  - {"at":2350220,"wish":{"target":{"group":"a","target":20}}}
