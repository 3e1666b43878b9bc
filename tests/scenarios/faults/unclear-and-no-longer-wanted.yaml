scenario: an unclear create that is no longer needed is resolved by a delete by name, and a pod that appears afterwards is a ghost
about: GROW-3 (no longer wanted), SEE-3; faults 76 and 86
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: timeout}
- target: {default: 1}
- expect: {create: [1]}
- replies: {create: ok, delete: not_found}
- target: {default: 0}
- expect: {delete: [1]}
- advance: 1m
- expect: {}
- replies: {delete: ok}
- pods: {1: pending}
- expect: {delete: [1], finding: [ghost_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone}
- advance: 1m
- expect: {}
