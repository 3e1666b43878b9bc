scenario: the protection of an unseen pod counts from its create response
about: SHRINK-1, GROW-3; a request without an answer is no victim, and its age begins with the answer
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1]}
- advance: 100s
- target: {default: 0}
- expect: {}
- answer: {create: {1: ok}}
- expect: {}
- wake: 60s
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
