scenario: a pod that outlives its grace period is reported lost, but its claim is still not free
about: CLAIM, END-1; overdue_after
config: {overdue_after: 60s}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- expect: {drain: [1], create: [2], create_claim: 1}
- advance: 90s
- expect: {lose: {1: node_lost}, finding: [stuck]}
- target: {default: 2}
- expect: {create: [3], create_claim: 1}
- pods: {1: gone}
- target: {default: 3}
- expect: {create: [4], reuse_claim: {4: data-1}}
