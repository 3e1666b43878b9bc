scenario: a halted or suspended fleet creates no claims, since it creates no executors
about: CLAIM, FAIL-1, SHRINK-4
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1, claims: {size: 10Gi}}}
steps:
- expect: {create: [1], create_claim: 1}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- pods: {1: gone}
- target: {default: 3}
- expect: {}
- suspend: true
- engine: {resume: true}
- expect: {}
- suspend: false
- expect_within: {create: [2, 3, 4], create_claim: 2}
