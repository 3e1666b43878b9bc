scenario: restoring the template releases a replacement that runs but has not registered, without waiting for its timeout
about: ROLL, GROW-6
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {4: running}
- expect: {create: [4]}
- template: {default: 0}
- expect: {drain: [4]}
