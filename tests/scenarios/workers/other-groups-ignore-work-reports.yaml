scenario: a group without self_reporting ignores a worker's report
about: WORK, POOL
groups: {default: {target: 1, pool: true}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: idle, reply: not_enabled}}
- work: {1: {state: drained, reply: not_enabled}}
- state: {default: {ready: 0}}
- expect: {}
