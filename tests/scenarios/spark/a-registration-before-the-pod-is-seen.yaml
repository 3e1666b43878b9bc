scenario: an executor that registers before its pod is seen counts once, and is not a scale-down victim
about: SHRINK-3, GROW-1, SHRINK-1; allocator suite (SPARK-34361, newly created ones that the scheduler knows)
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- engine: {registered: [1]}
- state: {default: {target: 2, counting: 2}}
- target: {default: 0}
- advance: 60s
- expect: {delete: [2]}
- pods: {1: pending, 2: gone}
- expect: {lose: {2: shrunk}}
- pods: {1: running}
- advance: 1h
- expect: {}
