scenario: the claim of a failed pod is not free until the pod is gone
about: CLAIM, END-2; no pod that still exists
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2], create_claim: 1}
- target: {default: 2}
- expect: {create: [3], create_claim: 1}
- pods: {1: gone}
- target: {default: 3}
- expect: {create: [4], reuse_claim: {4: data-1}}
