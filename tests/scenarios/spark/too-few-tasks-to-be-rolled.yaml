scenario: only executors with at least min_tasks are rolled, including those with exactly min_tasks
about: ROLL (min_tasks); roll plugin suite (SPARK-37806)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 3, roll: {every: 1h, policy: lowest_id, min_tasks: 10}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {metrics: {1: {tasks: 9}, 3: {tasks: 11}}}
- engine: {metrics: {2: {tasks: 10}}}
- advance: 1h
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
