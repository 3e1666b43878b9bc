scenario: unclear creates count toward the pending cap until they are resolved
about: GROW-2 (requested counts), GROW-3; faults 10, 76 and 99
config: {max_pending: 2, start_timeout: never, max_failures: 100}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 2, with: timeout}}
- target: {a: 1, b: 3}
- expect: {create: {a: [1], b: [2]}}
- state: {b: {target: 3, counting: 1, unmet: [fleet_pending_cap, waiting_for_answer]}}
- engine: {registered: [1]}
- advance: 1s
- expect: {create: {b: [2]}}
- pods: {1: {running: {group: a}}}
- expect: {create: {b: [3]}}
- pods: {2: running}
- expect: {create: {b: [4]}}
