scenario: without wait, a claim is created beyond the target instead of waiting for a free claim
about: CLAIM; wait false is the default
groups: {default: {target: 1, claims: {size: 10Gi}}}
steps:
- expect: {create: [1], create_claim: 1}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [2], create_claim: 1}
- state: {default: {target: 1, counting: 1, unmet: [waiting_for_schedule]}}
