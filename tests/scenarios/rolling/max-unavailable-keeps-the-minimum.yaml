scenario: max_unavailable does not take a group below its minimum
about: ROLL, GANG
groups: {default: {target: 3, minimum: 2, roll: {max_unavailable: 3}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- expect: {drain: [1], create: [4, 5]}
