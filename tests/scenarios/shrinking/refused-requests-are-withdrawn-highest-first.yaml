scenario: refused creates are withdrawn first, highest id first, and their numbers are not reused
about: SHRINK-2, END-4, FAIL-3; of 2, 3 and 4 only 2 is left to be repeated, and the old pending one is untouched
config: {pending_protection: 60s, start_timeout: never, quota_retry: 10s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 2m
- replies: {create: quota}
- target: {default: 4}
- expect: {create: [2, 3, 4]}
- target: {default: 2}
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: [quota, waiting_for_schedule]}}
- replies: {create: ok}
- advance: 10s
- expect: {create: [2]}
- target: {default: 4}
- expect: {create: [5, 6]}
