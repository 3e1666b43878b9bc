scenario: the highest metric is chosen only among executors with at least min_tasks
about: ROLL; the policy highest with min_tasks
groups: {default: {target: 3, roll: {every: 1h, policy: {highest: failed_tasks}, min_tasks: 5}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], metrics: {1: {failed_tasks: 100, tasks: 4}, 2: {failed_tasks: 3, tasks: 5}, 3: {failed_tasks: 2, tasks: 500}}}
- advance: 1h
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
