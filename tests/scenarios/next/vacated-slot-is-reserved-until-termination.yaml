scenario: the slot of an executor that yields stays reserved for its group while the group waits for the pod to terminate
about: NEXT, GROW-1, GROW-2. Else a group without nodes would take all places, and the other never try its fallback.
config: {max_pending: 2}
groups: {a: {target: 4}, b: {target: 1, replace: after_termination, fallbacks: [{after: 1m}]}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: released}, create: {b: [3]}, fallback: {3: 1}}
