scenario: a shutdown with leave creates no more claims and keeps the existing ones
about: CLAIM, LIVE-4
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- shutdown: leave
- pods: {1: {failed: {exit_code: 1}}}
- advance: 1m
- expect_within: {create: [], create_claim: 0, delete_claim: 0, delete: []}
