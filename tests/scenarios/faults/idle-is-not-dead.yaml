scenario: idle executors that are silent for a day are kept while the target needs them
about: SHRINK-2 (only what is in excess), GROW-6; fault 61 (duckgres#469)
config: {max_failures: 100}
groups: {default: {target: 2, shrink: idle, idle_timeout: 30s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- wake: never
- advance: 24h
- expect: {}
- target: {default: 1}
- expect: {drain: [1]}
- state: {default: {target: 1, counting: 1, running: 2}}
