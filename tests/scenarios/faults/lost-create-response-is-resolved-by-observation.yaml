scenario: a create whose response was lost is resolved by seeing its pod or its registration, and is not retried
about: GROW-3, FAIL-1; fault 76 (kube-rs#2082, kube-rs#2007)
config: {start_timeout: never, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: lost}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- pods: {1: pending}
- engine: {registered: [2]}
- replies: {create: ok}
- advance: 10m
- expect: {create: [3]}
- state: {default: {target: 3, counting: 3}}
- pods: {2: running, 3: running}
- expect: {}
