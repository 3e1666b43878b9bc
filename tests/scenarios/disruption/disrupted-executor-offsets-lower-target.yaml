scenario: a disrupted executor satisfies a lowered target, so no other executor is removed
about: SPOT, SHRINK-1, GROW-1
config: {pending_protection: 60s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1, 2]}
- advance: 60s
- disrupt: {1: preempted}
- expect: {drain: [1], create: [4]}
- pods: {4: gone}
- expect: {lose: {4: deleted_by_other}, create: [5]}
- target: {default: 2}
- expect: {delete: [3]}
- state: {default: {target: 2, counting: 2}}
