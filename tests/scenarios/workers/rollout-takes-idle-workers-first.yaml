scenario: a rollout replaces idle workers first, and waits for a busy one, which gets no new task
about: WORK, ROLL
groups: {default: {target: 2, self_reporting: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- template: {default: 1}
- pods: {3: running}
- work: {3: {state: idle}}
- expect: {create: [3], drain: [2]}
- work: {2: {state: drained}}
- pods: {2: gone}
- expect: {delete: [2], lose: {2: rolled}, create: [4]}
- work: {1: {state: busy, reply: continue}}
- pods: {4: running}
- work: {4: {state: idle}, 1: {state: busy, reply: stop}}
- expect: {drain: [1]}
- advance: 100h
- expect: {}
- state: {default: {reasons: [waiting_for_tasks], at_target: false}}
- work: {1: {state: drained}}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: rolled}}
- state: {default: {at_target: true}}
