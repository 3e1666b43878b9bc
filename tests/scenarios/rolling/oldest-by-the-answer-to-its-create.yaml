scenario: the oldest executor is the one whose create returned first, not the one with the lowest id
about: ROLL; oldest is the default policy, an executor's age runs from the answer to its create
groups: {default: {target: 0, roll: {every: 1h}}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- answer: {create: {3: ok}}
- advance: 1ms
- answer: {create: {1: ok, 2: ok}}
- replies: {create: ok}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 3599999ms
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [3]}
- engine: {drained: [3]}
- pods: {3: gone}
- expect: {delete: [3], lose: {3: rolled}}
- advance: 1h
- expect: {create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- expect: {drain: [1]}
