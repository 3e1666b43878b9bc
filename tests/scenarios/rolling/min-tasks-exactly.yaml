scenario: an executor with exactly min_tasks may be replaced, but not an executor with one task fewer or no report
about: ROLL; min_tasks by the metric tasks, whatever the policy would like better
groups: {default: {target: 3, roll: {every: 1h, at_once: 3, policy: lowest_id, min_tasks: 10}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], metrics: {1: {tasks: 9}, 3: {tasks: 10}}}
- advance: 1h
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [3]}
