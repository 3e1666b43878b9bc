# S13: two listings from a lagging replica are over a minute apart, with only failures in between. They agree, so by SEE-2
# the cluster itself has been rolled back. Seed 2013846, size middle.
format: 1
seed: 9981425891738342843
lasts: 325334
lease: true
owner: false
config: {"groups":{"a":{"before_loss":false,"claims":null,"max_pending":43,"replace":"after_termination","resize":null,"roll":{"at_once":2,"every":null,"min_tasks":0,"on_change":true,"policy":"lowest_id"},"shrink":"asked"}},"growing":{"image_pull_patience":20000,"max_in_flight":8,"max_pending":24,"register_timeout":60000,"start_timeout":null},"living":{"lease_duration":60000},"other_groups":{"before_loss":false,"roll":{"at_once":2,"on_change":false,"policy":{"highest":"gc"}},"shrink":{"idle":{"timeout":5000}}},"seed":1669876195,"seeing":{"watch_silence":75000}}
cluster: {"grace":30,"latency":2,"nodes":4,"pods-per-node":110,"schedule":1,"start":2000,"stop":10000}
groups: {"a":{"sidecar":false,"target":8},"b":{"sidecar":false,"target":37}}
engine: {"drains-after":2000,"idle":false,"registers-after":1000,"releases-excess":true}
happenings:
  - {"at":21000,"pod":{"fate":"completes","pod":231}}
  - {"at":22000,"report":{"pod":97,"report":"release"}}
  - {"at":47000,"report":{"pod":42,"report":"release"}}
  - {"at":47000,"engine":{"late":{"by":287280,"lasts":251566}}}
  - {"at":62000,"storm":{"lasts":260076,"percent":80}}
  - {"at":65000,"pull-error":{"lasts":55079,"percent":100}}
  - {"at":69000,"pod":{"fate":"stranger-deletes","pod":4}}
  - {"at":156000,"watch-stall":null}
  - {"at":157000,"list-stale":10}
  - {"at":220000,"report":{"pod":79,"report":"release"}}
  - {"at":283000,"list-stale":10}
  - {"at":312000,"pod":{"fate":"stranger-deletes","pod":176}}
