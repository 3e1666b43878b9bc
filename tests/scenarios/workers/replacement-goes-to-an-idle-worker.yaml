scenario: while a replacement starts, it is reassigned to whichever outdated worker is idle
about: WORK, ROLL
groups: {default: {target: 3, self_reporting: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: busy}, 2: {state: busy}, 3: {state: busy}}
- template: {default: 1}
- expect: {create: [4]}
- work: {2: {state: idle}, 3: {state: idle}}
- work: {2: {state: busy, reply: continue}}
- pods: {4: running}
- work: {4: {state: idle}}
- expect: {drain: [3]}
