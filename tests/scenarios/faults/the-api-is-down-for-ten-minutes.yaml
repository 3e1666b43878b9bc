scenario: creates that time out are retried with the same id at delays that double up to a minute, and are not failures
about: GROW-3, SEE-4 (1 s doubling to 1 min), FAIL-1; faults 81 and 86 (kube-rs#1713, kubernetes#67662)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: timeout}
- target: {default: 1}
- expect: {create: [1]}
- wake: 1s
- advance: 1s
- expect: {create: [1]}
- wake: 2s
- advance: 2s
- wake: 4s
- advance: 4s
- wake: 8s
- advance: 8s
- wake: 16s
- advance: 16s
- wake: 32s
- advance: 32s
- wake: 60s
- advance: 60s
- expect: {create: [1]}
- advance: 59999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 10m
- expect: {}
