scenario: a refusal after an unclear attempt is not a rejection until the pod is missing from a listing
about: GROW-3, FAIL-3; the first try may have worked
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- replies: {create: {times: 1, with: forbidden}}
- advance: 1s
- expect: {create: [1], finding: [refused]}
- list: {}
- advance: 1s
- expect: {lose: {1: {create_rejected: {reason: forbidden}}}, create: [2]}
