scenario: server errors in two groups or for two verbs, with no success in between, indicate a server-wide problem and pause all writes
about: GROW-4; a label is held too
config: {max_failures: 100, keep_finished: true}
groups: {a: {target: 1}, b: {target: 0}, c: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: {times: 2, with: server_error}}
- target: {b: 1, c: 1}
- expect: {create: {b: [2], c: [3]}}
- engine: {kill: [1]}
- advance: 999ms
- expect: {}
- state: {a: {unmet: [throttled]}}
- advance: 1ms
- expect: {delete: [1], create: {a: [4], b: [2], c: [3]}}
