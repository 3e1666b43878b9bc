scenario: the throttled create and all other writes wait for exactly Retry-After
about: GROW-4, FAIL-3
config: {max_failures: 1, backoff_after: 1}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: {a: [1]}}
- replies: {create: {times: 1, with: {throttled: {retry_after: 5s}}}}
- target: {a: 0, b: 1}
- expect: {create: {b: [2]}}
- target: {b: 2}
- engine: {kill: [1]}
- expect: {}
- state: {b: {target: 2, counting: 1, unmet: [throttled]}}
- wake: 5s
- advance: 4999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: {b: [2, 3]}}
