scenario: with wait_for_ready false, a running executor that has not registered is not replaced, even if it has the lowest id and there is capacity
about: ROLL, GROW-6; at_once is a most, not a must
config: {register_timeout: never}
groups: {default: {target: 3, roll: {every: 1h, at_once: 3, policy: lowest_id, wait_for_ready: false}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [2, 3]}
- advance: 1h
- expect: {create: [4, 5]}
- pods: {4: running, 5: running}
- engine: {registered: [4, 5]}
- expect: {drain: [2, 3]}
- state: {default: {target: 3, counting: 3, unmet: [waiting_for_registration]}}
