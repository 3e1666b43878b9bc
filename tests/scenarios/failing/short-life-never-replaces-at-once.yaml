scenario: with short_life never, each executor that completes is replaced at once
about: FAIL-2; an engine that gives each executor one task
config: {short_life: never, max_failures: 0}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: succeeded}
- pods: {2: running}
- engine: {registered: [2]}
- pods: {2: succeeded}
- pods: {3: running}
- engine: {registered: [3]}
- pods: {3: succeeded}
- expect: {lose: {1: completed, 2: completed, 3: completed}, delete: [1, 2, 3], create: [1, 2, 3, 4]}
