scenario: a registered executor whose pod is seen terminating is asked to drain once, and no other executor is
about: END-1. Not one that has not registered, is being drained, or whose deletion was decided; none of them is deleted by us.
config: {max_failures: 100, backoff_after: 100, drain_timeout: 1m}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3, 4]}
- replies: {delete: silence}
- engine: {release: [2], kill: [3]}
- expect: {drain: [2], delete: [3], create: [5, 6]}
- pods: {1: {terminating: {grace: 10m}}, 2: {terminating: {grace: 10m}}, 3: {terminating: {grace: 10m}}, 4: {terminating: {grace: 10m}}}
- expect: {drain: [1], create: [7, 8]}
- pods: {1: {terminating: {grace: 10m}}}
- engine: {drained: [1]}
- advance: 2m
- expect: {}
- pods: {1: gone, 2: gone, 3: gone, 4: gone}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other, 3: killed, 4: deleted_by_other}}
