scenario: an unclear create that is no longer needed is not retried, but resolved by a delete by name
about: GROW-3, END-4; nothing there, so it is withdrawn without a notice, and its number stays used
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}, delete: silence}
- target: {default: 1}
- expect: {create: [1]}
- target: {default: 0}
- expect: {delete: [1]}
- advance: 5s
- expect: {}
- answer: {delete: {1: not_found}}
- expect: {}
- state: {default: {counting: 0, unmet: []}}
- target: {default: 1}
- expect: {create: [2]}
