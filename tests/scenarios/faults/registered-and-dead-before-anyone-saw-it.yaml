scenario: an executor that registers and dies before it is ever observed is reported lost at the next listing, and replaced
about: GROW-5 (registered or not), FAIL-1; fault 1 (SPARK-44609)
config: {max_failures: 100, backoff_after: 1, missing_tolerance: 30s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running}
- engine: {registered: [1, 2]}
- state: {default: {target: 2, counting: 2}}
- list: {1: running}
- expect: {lose: {2: vanished}, create: [3]}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- state: {default: {target: 2, counting: 2, running: 1}}
