scenario: of several free claims, the oldest is reused first
about: CLAIM (the oldest first); allocator suite (SPARK-35416), which takes any
config: {max_failures: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {zebra: {group: default, size: 10Gi, class: fast}}
- advance: 10s
- claims: {ant: {group: default, size: 10Gi, class: fast}, zebra: {group: default, size: 10Gi, class: fast}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: zebra, 2: ant}}
