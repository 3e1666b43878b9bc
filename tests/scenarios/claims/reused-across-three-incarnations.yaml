scenario: claims outlive two controllers, and each successor reuses only the claims whose pods are gone
about: CLAIM, LIVE-1, LIVE-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1, 2: data-2}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- crash: {list: {"1-1": running}}
- expect: {create: [1], reuse_claim: {1: data-2}}
- pods: {1: running}
- engine: {registered: ["1-1", 1]}
- target: {default: 3}
- expect: {create: [2], create_claim: 1}
- pods: {2: running}
- crash: {list: {"2-1": running, "2-2": terminating}}
- expect: {create: [1, 2], reuse_claim: {1: data-1}, create_claim: 1}
