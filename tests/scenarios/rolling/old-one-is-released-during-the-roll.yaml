scenario: an old executor that the engine releases during its rollout has cause released, and the replacement takes over
about: ROLL, SHRINK-2, END-1
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- engine: {release: [1]}
- expect: {drain: [1]}
- pods: {3: running}
- engine: {registered: [3], drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}}
- state: {default: {target: 2, counting: 2, unmet: []}}
