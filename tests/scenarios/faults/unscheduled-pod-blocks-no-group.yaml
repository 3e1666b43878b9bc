scenario: a pod that is never scheduled blocks neither its own group nor another
about: GROW-2, GROW-6; waiting is no failure, however long it takes; fault 9 (SPARK-33262, SPARK-42261)
config: {start_timeout: 10m, max_failures: 100, backoff_after: 100}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: {pending: {on_node: false}}, 2: running}
- engine: {registered: [2]}
- advance: 9m
- target: {a: 3, b: 2}
- expect: {create: {a: [3, 4], b: [5]}}
- pods: {3: running, 4: running, 5: running}
- engine: {registered: [3, 4, 5]}
- state: {a: {target: 3, counting: 3, running: 2, unmet: [waiting_for_schedule]}, b: {unmet: []}}
- advance: 100h
- expect: {}
