scenario: when a hold ends, an unclear create that is no longer needed is deleted by name and not also retried
about: SHRINK-1, GROW-3, SEE-5
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- answer: {create: {1: timeout, 2: {throttled: {retry_after: 3s}}}}
- target: {default: 0}
- advance: 2999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
