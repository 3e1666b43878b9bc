scenario: a fleet that is suspended during a rollout and then resumed returns to its target, and the rollout is discarded
about: ROLL, SHRINK-4
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: pending}
- suspend: true
- expect: {delete: [3], drain: [1, 2]}
- suspend: false
- expect: {create: [4, 5]}
- pods: {4: running, 5: running}
- engine: {registered: [4, 5], drained: [1, 2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: released, 3: released}}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {create: [6]}
