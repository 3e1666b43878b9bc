scenario: roll intervals pass while a group has target 0, and executors created later wait for the next interval
about: ROLL, GROW-2
groups: {default: {target: 0, roll: {every: 1h}}}
steps:
- advance: 90m
- expect: {}
- target: {default: 1}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {}
- advance: 29m
- expect: {}
- advance: 31m
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: [1]}
