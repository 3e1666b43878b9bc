scenario: a rollout replaces idle executors first, and chooses again if one gets a task before its replacement is ready
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [2, 3], busy: [1]}
- template: {default: 1}
- expect: {create: [4]}
- engine: {busy: [2]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [3]}
