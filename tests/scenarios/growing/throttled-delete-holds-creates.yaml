scenario: a throttled delete pauses creates too, but does not halve the create window
about: GROW-4, END-2
config: {max_failures: 100}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- target: {a: 0}
- replies: {delete: {times: 1, with: {throttled: {retry_after: 3s}}}, create: silence}
- engine: {kill: [1]}
- expect: {create: {a: [1]}, delete: [1]}
- target: {b: 20}
- expect: {}
- state: {b: {target: 20, counting: 0, unmet: [throttled]}}
- advance: 2999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: {b: [2, 3, 4, 5, 6, 7, 8, 9, 10]}}
