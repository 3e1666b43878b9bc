scenario: an executor that timed out during startup is refused if it registers anyway, so there is no surplus
about: GROW-6, SHRINK-3, FAIL-1; allocator suite, W-17 (timed-out ids may register later)
config: {start_timeout: 10m, max_failures: 1, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- replies: {delete: silence}
- advance: 10m
- expect: {delete: [1], create: [2]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: {terminating: {grace: 30s}}, 2: running}
- engine: {registered: [2]}
- expect: {}
- answer: {delete: {1: ok}}
- pods: {1: gone}
- expect: {lose: {1: start_timeout}}
- state: {default: {target: 1, counting: 1, running: 1, unmet: []}}
