scenario: a pool executor that fails before it is hired counts as a normal failure
about: POOL, FAIL-1
config: {max_failures: 1}
groups: {default: {target: 2, pool: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, create: [3]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, halt: failure_budget}
