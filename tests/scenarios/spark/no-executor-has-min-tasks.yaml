scenario: if no executor has min_tasks, none is rolled in that interval
about: ROLL (min_tasks); roll plugin suite (SPARK-37806)
config: {start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: {highest: gc_time}, min_tasks: 1}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {metrics: {1: {gc_time: 500}, 2: {gc_time: 900, tasks: 0}}}
- advance: 1h
- expect: {}
