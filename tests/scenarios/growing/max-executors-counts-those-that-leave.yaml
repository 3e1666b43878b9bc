scenario: max_executors counts leaving executors until they are gone, so a killed executor is replaced only then
about: GROW-2, GROW-1; the last free place goes to the first group by name
config: {max_executors: 3, max_failures: 100}
groups: {a: {target: 2}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- state: {a: {counting: 2, unmet: [waiting_for_schedule]}, b: {counting: 1, unmet: [max_executors, waiting_for_schedule]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {}
- engine: {kill: [3]}
- pods: {3: terminating}
- expect: {delete: [3]}
- state: {b: {counting: 0, unmet: [max_executors]}}
- pods: {3: gone}
- expect: {lose: {3: killed}, create: {b: [4]}}
- target: {a: 1}
- engine: {kill: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: killed}, create: {b: [5]}}
