scenario: server errors on the creates of one group hold only that group
about: GROW-4; held for 1 s, then 2 s, then one create is tried, and after its success the rest
config: {max_failures: 0, backoff_after: 1}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: {times: 3, with: server_error}}
- target: {b: 3}
- expect: {create: {b: [2, 3, 4]}}
- state: {b: {counting: 3, unmet: [throttled]}}
- engine: {kill: [1]}
- expect: {delete: [1], create: {a: [5]}}
- target: {a: 4}
- expect: {create: {a: [6, 7, 8]}}
- replies: {create: {times: 1, with: server_error}}
- advance: 1s
- expect: {create: {b: [2]}}
- advance: 1999ms
- expect: {}
- replies: {create: silence}
- advance: 1ms
- expect: {create: {b: [2]}}
- state: {b: {counting: 3, in_flight: 1, unmet: [throttled, waiting_for_answer]}}
- answer: {create: {2: ok}}
- expect: {create: {b: [3, 4]}}
