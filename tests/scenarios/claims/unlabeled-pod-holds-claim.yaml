scenario: a pod that lost the fleet label is deleted, and its claim is not free until the pod is known to be gone
about: CLAIM, SEE-4
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {delete: forbidden}
- pods: {1: {running: {labels: {evenkeel.dev/fleet: null}}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], finding: [refused, strayed_pod], create: [2], create_claim: 1}
