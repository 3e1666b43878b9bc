scenario: after a Conflict no delete starts until a newer event arrives, and the pod is deleted if that event shows it still pending
about: GROW-6, SEE-5, FAIL-1; it is charged with the second delete's answer
config: {start_timeout: 5m, max_failures: 0, backoff_after: 100}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: pending}
- expect: {create: [1]}
- replies: {delete: {times: 1, with: conflict}}
- advance: 5m
- expect: {delete: [1]}
- advance: 10s
- expect: {}
- state: {default: {counting: 1, unmet: [starting]}}
- replies: {delete: silence}
- pods: {1: pending}
- expect: {delete: [1]}
- state: {default: {counting: 0, unmet: [waiting_for_termination]}}
- answer: {delete: {1: ok}}
- expect: {halt: failure_budget}
- pods: {1: gone}
- expect: {lose: {1: start_timeout}}
- state: {default: {counting: 0, unmet: [halted]}}
