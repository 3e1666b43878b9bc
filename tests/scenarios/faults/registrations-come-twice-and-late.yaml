scenario: registrations that are repeated, or that follow a drain request or another client's deletion, change no decision
about: SHRINK-3, END-1, SHRINK-2; faults 5 and 37 (late, duplicate and false registrations)
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 1, 2]}
- engine: {release: [1]}
- expect: {drain: [1], create: [4]}
- engine: {registered: [1]}
- expect: {}
- pods: {3: {terminating: {grace: 60s}}}
- expect: {create: [5]}
- engine: {registered: [3]}
- expect: {drain: [3]}
- engine: {registered: [3]}
- expect: {}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}}
- engine: {registered: [3]}
- expect: {refuse: [3]}
- state: {default: {target: 3, counting: 3, running: 2}}
