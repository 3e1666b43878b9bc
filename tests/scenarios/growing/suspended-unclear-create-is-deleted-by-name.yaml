scenario: the unclear create of a suspended fleet is resolved by a delete by name, which is retried until it gets a response
about: GROW-3, SHRINK-4, END-2; its number stays used
config: {max_failures: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}, delete: {times: 1, with: timeout}}
- target: {default: 1}
- suspend: true
- expect: {create: [1], delete: [1]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- advance: 1m
- state: {default: {target: 1, counting: 0, unmet: [suspended]}}
- suspend: false
- expect: {create: [2]}
