scenario: a refused create that is no longer needed is withdrawn without a delete or a notice, and its number is not reused
about: GROW-3, END-4, SHRINK-2, FAIL-3
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: quota}}
- target: {default: 2}
- expect: {create: [1, 2]}
- target: {default: 1}
- expect: {}
- advance: 10s
- expect: {create: [1]}
- target: {default: 2}
- expect: {create: [3]}
