scenario: an old executor that is preempted during its rollout has cause preempted, which completes the rollout
about: ROLL, SPOT, GROW-1
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2}}
- pods: {3: running}
- engine: {registered: [3], drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
- advance: 30m
- expect: {}
