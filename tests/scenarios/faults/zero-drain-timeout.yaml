scenario: a drain with a timeout of zero ends at once
about: SHRINK-2 (a zero time means at once); fault 63 (duckgres#818)
config: {drain_timeout: 0s, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {release: [1]}
- expect: {drain: [1], delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}}
