# S10: a retried create finds its name free, because the pod of an earlier attempt is gone. The new pod is a late copy and
# uses the claim, which was given to another executor while that copy was not yet seen. Seed 2160543.
format: 1
seed: 2197743673813902603
lasts: 211395
lease: true
owner: false
config: {"engine":"none","groups":{"b":{"before_loss":false,"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"max_pending":null,"replace":"at_once","resize":{"max":3221225472,"percent":10,"threshold":90},"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":"asked"}},"growing":{"max_in_flight":1,"max_pending":5,"ramp":{"fixed":{"every":1000,"size":1}},"register_timeout":60000,"start_timeout":60000},"other_groups":{"before_loss":false,"replace":"after_termination","roll":{"at_once":2}},"seed":2524872794}
cluster: {"grace":30,"latency":5,"nodes":3,"pods-per-node":110,"schedule":16,"start":2000,"stop":1000}
groups: {"a":{"sidecar":false,"target":3},"b":{"sidecar":false,"target":2},"c":{"sidecar":false,"target":1}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":43000,"watch-slow":{"by":11363,"lasts":281996}}
  - {"at":46000,"storm":{"lasts":25290,"percent":80}}
  - {"at":49000,"pod":{"fate":"preempted","pod":97}}
  - {"at":57000,"quota":{"lasts":178675,"pods":1}}
  - {"at":62000,"pod":{"fate":"evicted-by-node","pod":217}}
  - {"at":126903,"wish":{"target":{"group":"b","target":3}}}
  - {"at":169000,"pod":{"fate":{"fails":143},"pod":17}}
  - {"at":177000,"storm":{"lasts":40104,"percent":80}}
  - {"at":183000,"watch-expire":null}
  - {"at":188000,"quota":{"lasts":110743,"pods":6}}
  - {"at":194000,"claim-deleted":5}
  - {"at":202000,"storm":{"lasts":219057,"percent":10}}
  - {"at":203000,"pod":{"fate":"preempted","pod":59}}
