scenario: unanswered creates are retried only after their timeout and with the same ids, so executors do not flap
about: GROW-3, GROW-4; fault 35 (kuberay#4206, kuberay#3794)
config: {request_timeout: 30s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- advance: 30s
- expect: {}
- state: {default: {target: 3, counting: 3, in_flight: 3, unmet: [waiting_for_answer]}}
- replies: {create: ok}
- answer: {create: {1: ok, 2: timeout, 3: lost}}
- expect: {}
- advance: 1s
- expect: {create: [2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 1h
- expect: {}
- state: {default: {counting: 3, running: 3, unmet: []}}
