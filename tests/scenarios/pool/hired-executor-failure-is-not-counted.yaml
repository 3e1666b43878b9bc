scenario: a hired executor is replaced at once however it ends, and no failure counts against the fleet or its node
about: POOL, FAIL-1, GROW-7. One user's broken program is not to halt the pool of all.
config: {max_failures: 1, avoid_nodes: {failures: 2}}
groups: {default: {target: 3, pool: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {running: {node: a}}, 2: {running: {node: a}}, 3: {running: {node: b}}}
- engine: {registered: [1, 2, 3], idle: [1, 2, 3]}
- engine: {busy: [1, 2]}
- pods: {1: {failed: {exit_code: 1, node: a}}, 2: {failed: {exit_code: 1, node: a}}}
- expect: {lose: {1: app_failed, 2: app_failed}, create: [4, 5], avoid: []}
- advance: 20s
- expect: {delete: [1, 2]}
