scenario: an executor whose node stops responding still counts, so its return causes no excess
about: GROW-1 (unknown), SEE-1; fault 97 (nomad#16609)
config: {max_failures: 0, backoff_after: 1, register_timeout: 10m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {unknown: {ready: false}}}
- advance: 1h
- expect: {}
- target: {default: 1}
- advance: 10m
- expect: {}
- pods: {1: running}
- expect: {}
- state: {default: {target: 1, counting: 2, running: 2}}
