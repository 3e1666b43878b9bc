scenario: in-flight creates that are no longer needed wait for their responses, then the unclear create is deleted by name and the refused create is withdrawn
about: GROW-3, SEE-5, END-4, SHRINK-1
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- target: {default: 0}
- expect: {create: [1, 2, 3]}
- state: {default: {target: 0, counting: 3, unmet: [waiting_for_answer, excess]}}
- answer: {create: {1: timeout}}
- expect: {delete: [1]}
- answer: {create: {2: quota}}
- expect: {}
- answer: {create: {3: ok}}
- state: {default: {counting: 1, unmet: [waiting_for_schedule, excess]}}
- wake: 1m
- advance: 1m
- expect: {delete: [3]}
