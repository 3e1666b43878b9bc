scenario: a duration of zero means at once, not never, for both pending protection and the idle timeout
about: SHRINK-1, SHRINK-2 (a zero time means at once); fault 63 (duckgres#818)
config: {pending_protection: 0s, drain_timeout: 1ms, max_failures: 100}
groups: {default: {target: 3, shrink: idle, idle_timeout: 0s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: pending, 3: running}
- engine: {registered: [1, 3]}
- target: {default: 2}
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
- target: {default: 1}
- expect: {}
- engine: {idle: [3]}
- expect: {drain: [3]}
- advance: 1ms
- expect: {delete: [3]}
- pods: {3: gone}
- expect: {lose: {3: shrunk}}
