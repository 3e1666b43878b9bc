scenario: a rollout replacement takes the free claim, and the old executor's claim is free once its pod is gone
about: CLAIM, ROLL
groups: {default: {target: 0, claims: {size: 10Gi}, roll: {every: 1h}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {create: [2], reuse_claim: {2: data-2}}
- pods: {2: running}
- engine: {registered: [2], drained: [1]}
- pods: {1: gone}
- expect: {drain: [1], delete: [1], lose: {1: rolled}}
- advance: 1h
- expect: {create: [3], reuse_claim: {3: data-1}}
