scenario: a Ready replacement releases an outdated executor that has stopped being Ready, instead of the one it was created for
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {3: {running: {ready: false}}}
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [3], create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- expect: {drain: [1]}
