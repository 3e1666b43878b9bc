scenario: with wait, the replacement of a terminating pod waits for that pod's claim, and no other claim is created
about: CLAIM; wait
groups: {default: {target: 2, claims: {size: 10Gi, wait: true}}}
steps:
- expect: {create: [1, 2], create_claim: 2}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {kill: [1]}
- expect: {delete: [1]}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_claim]}}
- pods: {1: terminating}
- advance: 20s
- expect: {}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_claim]}}
- pods: {1: gone}
- expect_within: {lose: {1: killed}, create: [3], create_claim: 0}
- state: {default: {target: 2, counting: 2, unmet: [waiting_for_schedule]}}
