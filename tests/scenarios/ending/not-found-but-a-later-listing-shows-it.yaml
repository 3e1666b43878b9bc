scenario: a pod that a later listing shows although its delete returned NotFound is a ghost and is deleted
about: END-2, SEE-3, SEE-2. Fault 91, an API server behind the other says not found.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: {times: 1, with: not_found}}
- engine: {kill: [1]}
- expect: {delete: [1], lose: {1: killed}, create: [2]}
- advance: 10s
- list: {1: running, 2: running}
- expect: {delete: [1], finding: [ghost_pod]}
