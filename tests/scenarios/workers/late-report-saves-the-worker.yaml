scenario: a worker that reports while its delete is in flight stays if that delete fails
about: WORK, GROW-6
groups: {default: {target: 1, self_reporting: true}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {delete: silence}
- advance: 10m
- expect: {delete: [1], create: [2]}
- work: {1: {state: busy, reply: wait}}
- pods: {1: {running: {ready: true}}}
- answer: {delete: {1: conflict}}
- expect: {}
- work: {1: {state: busy, reply: continue}}
