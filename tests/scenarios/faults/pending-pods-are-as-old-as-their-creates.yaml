scenario: a pending pod's age counts from its create response, whenever it is first seen, and its start timeout counts from scheduling
about: SHRINK-1, GROW-6; fault 6 (SPARK-37049), pods without a start time were always old enough
config: {pending_protection: 60s, start_timeout: 90s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- advance: 50s
- pods: {1: pending, 2: {pending: {on_node: false}}}
- target: {default: 1}
- expect: {}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
- advance: 79999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [3]}
