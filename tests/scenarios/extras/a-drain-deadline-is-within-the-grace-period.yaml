scenario: a drain notice allows no more time than the pod's grace period, or than what remains of it
about: SPOT, END-1
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2]}
- pods: {1: {running: {condition: EvictionByEvictionAPI, grace: 30s}}, 2: {running: {condition: EvictionByEvictionAPI, grace: 1h}}}
- expect: {drain: [1, 2], deadline: {1: 30s, 2: 5m}, create: [4, 5]}
- pods: {3: {terminating: {grace: 30s}}}
- advance: 20s
- engine: {registered: [3]}
- expect: {drain: [3], deadline: {3: 10s}, create: [6]}
