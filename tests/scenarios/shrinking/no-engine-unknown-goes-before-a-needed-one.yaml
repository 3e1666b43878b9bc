scenario: without an engine, a lowered target removes an executor in phase Unknown, and keeps the running one that it needs
about: SHRINK-2, SHRINK-1; a registration protects no executor
config: {engine: none, pending_protection: 60s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- pods: {2: unknown}
- engine: {registered: [2]}
- advance: 2m
- target: {default: 1}
- expect: {delete: [2]}
