scenario: a group that has claims is removed
about: CLAIM
groups: {default: {target: 1, claims: {size: 10Gi}}}
steps:
- expect: {create: [1], create_claim: 1}
- pods: {1: running}
- engine: {registered: [1]}
- remove_group: default
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}}
