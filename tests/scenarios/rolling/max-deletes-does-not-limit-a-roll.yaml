scenario: max_deletes limits the deletion of excess executors, not of rolled executors
about: ROLL, SHRINK-5; engine none
config: {engine: none, healthy_after: 10s, max_deletes: {size: 1, every: 1h}}
groups: {default: {target: 2, roll: {every: 1h, at_once: 2}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1h
- expect: {create: [3, 4]}
- pods: {3: running, 4: running}
- advance: 10s
- expect: {delete: [1, 2]}
