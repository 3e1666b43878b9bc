scenario: a throttled claim create pauses all writes for as long as the server asks
about: CLAIM, GROW-4
groups:
  a: {target: 0, claims: {size: 10Gi}}
  b: {target: 0}
steps:
- replies: {claim: {throttled: {retry_after: 5s}}}
- target: {a: 1}
- expect: {create_claim: 1}
- replies: {claim: ok}
- target: {b: 1}
- advance: 4999ms
- expect: {}
- state: {a: {unmet: [throttled]}, b: {unmet: [throttled]}}
- advance: 1ms
- expect: {create: {a: [2], b: [1]}, create_claim: 1}
