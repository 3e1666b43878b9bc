scenario: a 429 on a delete does not prevent a later create failure from halving the window
about: GROW-4; 9 is halved to 4 by the time-out, three successes make it 7
config: {max_failures: 100}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: {a: [1]}}
- replies: {create: silence, delete: silence}
- target: {a: 0, b: 40}
- engine: {kill: [1]}
- expect: {create: {b: [2, 3, 4, 5, 6, 7, 8, 9, 10]}, delete: [1]}
- answer: {delete: {1: {throttled: {retry_after: 1s}}}}
- answer: {create: {2: timeout}}
- answer: {create: {3: ok, 4: ok, 5: ok}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: {b: [2, 11]}}
