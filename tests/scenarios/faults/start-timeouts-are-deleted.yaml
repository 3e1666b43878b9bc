scenario: every executor that starts too slowly is also deleted, so the cluster never has more pods than allowed
about: GROW-6, GROW-2 (max_executors), END-1; fault 51 (Sail, a worker given up is never deleted)
config: {start_timeout: 2m, max_executors: 2, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- advance: 2m
- expect: {delete: [1, 2]}
- state: {default: {target: 2, counting: 0, unmet: [max_executors]}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone}
- expect: {lose: {1: start_timeout}, create: [3]}
- pods: {2: gone}
- expect: {lose: {2: start_timeout}, create: [4]}
