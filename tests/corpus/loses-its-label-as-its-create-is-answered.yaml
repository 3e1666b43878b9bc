# An executor loses the fleet label after the server answered its retried create with the pod, but before the response
# arrives. Reporting it as started is correct, but S3 considered the pod foreign. Seed 12313, size small.
format: 1
seed: 5516584695432463922
lasts: 353242
lease: true
owner: false
config: {"groups":{"b":{"before_loss":true,"claims":null,"max_pending":2,"replace":"at_once","resize":null,"roll":{"at_once":1,"every":null,"min_tasks":0,"on_change":true,"policy":{"outlier":"gc"}},"shrink":"asked"}},"other_groups":{"claims":{"bytes":1073741824,"class":null,"reuse":true,"wait":false},"resize":{"max":null,"percent":10,"threshold":90},"roll":{"at_once":2,"policy":{"outlier":"gc"}}},"seed":1978385135}
cluster: {"grace":30,"latency":50,"nodes":1,"pods-per-node":110,"schedule":1,"start":2000,"stop":10000}
groups: {"b":{"sidecar":false,"target":2}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":19000,"deny":{"lasts":145181,"verb":"list"}}
  - {"at":21000,"deny":{"lasts":184926,"verb":"watch"}}
  - {"at":23798,"outage":19940}
  - {"at":26000,"break":"a"}
  - {"at":27000,"call":{"fate":"quota-race","verb":"create"}}
  - {"at":66000,"outage":34597}
  - {"at":67000,"second-controller":null}
  - {"at":128789,"outage":101480}
  - {"at":131000,"pod":{"fate":"tainted","pod":243}}
  - {"at":215000,"replica-lag":{"by":18989,"lasts":140474}}
  - {"at":235000,"outage":110223}
  - {"at":258000,"pod":{"fate":"tainted","pod":210}}
  - {"at":278000,"replica-lag":{"by":1382,"lasts":207785}}
  - {"at":308000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":308000,"call":{"fate":"reply-lost","verb":"create"}}
  - {"at":319000,"stranger":{"executor":{"ahead":0,"group":"a","sequence":1000459}}}
  - {"at":338000,"watch-slow":{"by":4021,"lasts":81865}}
  - {"at":353219,"pod":{"fate":{"loses-label":null},"pod":173}}
