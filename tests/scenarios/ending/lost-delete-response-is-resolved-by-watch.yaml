scenario: a delete whose response was lost is not retried once its effect is observed
about: END-2, SEE-5. One pod shows its deletion timestamp in time, the other does not.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- replies: {delete: lost}
- target: {default: 0}
- engine: {kill: [1, 2]}
- expect: {delete: [1, 2]}
- advance: 500ms
- pods: {1: {terminating: {grace: 10m}}}
- advance: 499ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: {terminating: {grace: 10m}}}
- advance: 5m
- expect: {}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
