scenario: claims survive a suspension and are reused by the executors created on resume
about: CLAIM, SHRINK-4
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- suspend: true
- engine: {drained: [1]}
- expect: {drain: [1], delete: [1]}
- pods: {1: gone}
- suspend: false
- expect: {lose: {1: released}, create: [2], reuse_claim: {2: data-1}}
