scenario: an old executor that is never reported drained is deleted after exactly drain_timeout, still with cause rolled
about: ROLL, SHRINK-2, END-1
config: {drain_timeout: 5m}
groups: {default: {target: 1, roll: {every: 1h}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: [1]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- pods: {1: gone}
- expect: {lose: {1: rolled}}
