scenario: a pod is deleted exactly start_timeout after it was scheduled, not a millisecond sooner
about: GROW-6, FAIL-1, SHRINK-1; whenever it was made, and whichever way it was seen before
config: {start_timeout: 1m, image_pull_patience: 1m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- advance: 10s
- answer: {create: {1: ok, 2: ok, 3: ok}}
- expect: {create: [1, 2, 3]}
- advance: 30s
- pods: {1: pending, 2: {pending: {on_node: false}}, 3: running}
- wake: 1m
- advance: 30s
- pods: {2: pending}
- advance: 29999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {delete: [1], create: [4]}
- pods: {1: gone}
- expect: {lose: {1: start_timeout}}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2], create: [5]}
