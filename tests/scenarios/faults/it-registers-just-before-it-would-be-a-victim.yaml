scenario: an executor that registers a millisecond before its protection ends is no longer a scale-down victim
about: SHRINK-1, SHRINK-2; fault 4 (SPARK-34361)
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- target: {default: 0}
- advance: 59999ms
- engine: {registered: [2]}
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- advance: 5m
- expect: {lose: {1: shrunk}}
