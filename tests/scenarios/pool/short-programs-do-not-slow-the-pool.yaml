scenario: hired executors that finish within seconds are replaced at once, however many do so in a row
about: POOL, FAIL-2 (short_life)
groups: {default: {target: 1, pool: true}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], busy: [1]}
- pods: {1: succeeded}
- expect: {lose: {1: completed}, create: [2]}
- pods: {2: running}
- engine: {registered: [2], busy: [2]}
- pods: {2: succeeded}
- expect: {lose: {2: completed}, create: [3]}
- advance: 20s
- expect: {delete: [1, 2]}
