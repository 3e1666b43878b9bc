scenario: after a Conflict, a listing that shows the pod still pending is enough for a new decision
about: GROW-6, SEE-5; it was asked for after the answer
config: {start_timeout: 5m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: pending}
- expect: {create: [1]}
- replies: {delete: {times: 1, with: conflict}}
- advance: 5m
- expect: {delete: [1]}
- advance: 1s
- list: {1: pending}
- expect: {delete: [1]}
- list: {}
- expect: {lose: {1: start_timeout}, create: [2]}
