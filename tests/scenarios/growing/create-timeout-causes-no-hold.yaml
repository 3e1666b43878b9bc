scenario: a create timeout only halves the window, while deletes and other creates continue
about: GROW-4
config: {max_failures: 100}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- target: {a: 0}
- expect: {create: {a: [1]}}
- replies: {create: {times: 1, with: timeout}}
- target: {b: 1}
- expect: {create: {b: [2]}}
- engine: {kill: [1]}
- target: {b: 3}
- expect: {delete: [1], create: {b: [3, 4]}}
- state: {b: {counting: 3, unmet: [waiting_for_answer, waiting_for_schedule]}}
