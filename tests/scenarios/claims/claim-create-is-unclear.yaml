scenario: a claim create that succeeded without a response is retried under the same name and not duplicated
about: CLAIM, GROW-3
groups: {default: {target: 0, claims: {size: 10Gi, wait: true}}}
steps:
- replies: {claim: {times: 1, with: lost}}
- target: {default: 1}
- expect: {create_claim: 1}
- state: {default: {target: 1, counting: 0, unmet: [waiting_for_claim]}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create_claim: 1, create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 2}
- expect: {create_claim: 1, create: [2]}
