scenario: a group that waits for a claim reports that, and a suspended group reports only suspended
about: GROW-2, CLAIM, SHRINK-4; with wait no claim is made beyond the target
config: {max_failures: 100}
groups: {default: {target: 1, claims: {size: 10Gi, wait: true}}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1], create_claim: 1}
- engine: {release: [1]}
- expect: {drain: [1]}
- state: {default: {target: 1, counting: 0, unmet: [waiting_for_claim]}}
- suspend: true
- expect: {}
- state: {default: {target: 1, counting: 0, unmet: [suspended]}}
