scenario: a replacement that has registered counts only once its pod is seen Ready
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- engine: {registered: [4]}
- expect: {create: [4]}
- pods: {4: running}
- expect: {drain: [1]}
