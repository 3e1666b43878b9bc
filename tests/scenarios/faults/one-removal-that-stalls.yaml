scenario: a stalled deletion blocks no other deletion, and a pod that another client deleted in the meantime is seen as gone
about: SEE-5, END-2 (NotFound), SHRINK-2; fault 33 (kuberay#942)
config: {drain_timeout: 5m, max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {default: 0}
- replies: {delete: silence}
- engine: {kill: [1]}
- expect: {delete: [1]}
- replies: {delete: not_found}
- engine: {kill: [2]}
- expect: {delete: [2], lose: {2: killed}}
- replies: {delete: ok}
- engine: {kill: [3]}
- pods: {3: gone}
- expect: {delete: [3], lose: {3: killed}}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- answer: {delete: {1: not_found}}
- expect: {}
- state: {default: {target: 0, counting: 0, unmet: []}}
