scenario: removing a group during its rollout deletes the replacement at once and drains the old executors, none with cause rolled
about: ROLL, SHRINK-4
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: pending}
- remove_group: default
- expect: {delete: [3], drain: [1, 2]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: released, 3: released}}
- advance: 2h
- expect: {}
