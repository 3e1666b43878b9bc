scenario: the next incarnation does not retry a create that was unclear when the lease was lost, but resolves it by the listing
about: LIVE-1 (creates still unclear from before are not repeated); faults 58 and 95
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: timeout}}
- target: {default: 2}
- expect: {create: [1, 2]}
- lease: lost
- advance: 1m
- expect: {}
- lease: won
- expect: {}
- list: {"1-2": pending}
- expect_within: {create: [1], delete: []}
- state: {default: {target: 2, counting: 2}}
