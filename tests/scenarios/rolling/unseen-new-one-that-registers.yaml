scenario: with wait_for_ready false, a replacement that registers before its pod is seen has started successfully
about: ROLL, FAIL-2, GROW-5
groups: {default: {target: 1, roll: {every: 1h, wait_for_ready: false}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- engine: {registered: [2]}
- expect: {create: [2], drain: [1]}
- list: {1: running}
- expect: {lose: {2: vanished}, create: [3]}
