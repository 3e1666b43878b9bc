scenario: with wait, the replacement of a disrupted executor waits until its claim is free, although that executor no longer counts
about: CLAIM, SPOT, GROW-1
groups: {default: {target: 0, claims: {size: 10Gi, wait: true}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- state: {default: {target: 1, counting: 0, unmet: [waiting_for_claim]}}
- pods: {1: {failed: {exit_code: 143}}}
- expect: {lose: {1: preempted}, delete: [1]}
- pods: {1: gone}
- expect: {create: [2], reuse_claim: {2: data-1}}
