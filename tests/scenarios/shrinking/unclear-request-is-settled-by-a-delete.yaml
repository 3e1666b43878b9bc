scenario: an unclear create that is no longer needed is not retried, but deleted by name
about: SHRINK-2, GROW-3, END-4; nothing was there, so it is withdrawn without a notice
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: timeout}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1], delete: [1]}
- advance: 1h
- expect: {}
- state: {default: {counting: 0, unmet: []}}
- replies: {create: ok}
- target: {default: 1}
- expect: {create: [2]}
