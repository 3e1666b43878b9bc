scenario: an executor that is unschedulable only because of its claim's volume is replaced, with another claim
about: CLAIM, GROW-6; that is nobody's failure. There is room in another zone than that of the volume.
config: {start_timeout: 5m, max_failures: 0}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {far: {size: 10Gi, created: 2h ago}, near: {size: 10Gi, created: 1h ago}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: far}}
- pods: {1: {pending: {on_node: false}}}
- advance: 2h
- pods: {1: {pending: {on_node: false, waiting: VolumeElsewhere}}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- pods: {1: gone}
- expect_within: {delete: [1], lose: {1: released}, create: [2], reuse_claim: {2: near}}
