scenario: without an engine, a lowered target removes running executors, but none in phase Unknown
about: SHRINK-2, SHRINK-1; a registration that comes all the same spares nobody
config: {engine: none, pending_protection: 60s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- pods: {2: unknown}
- engine: {registered: [1]}
- advance: 2m
- target: {default: 1}
- expect: {delete: [1]}
