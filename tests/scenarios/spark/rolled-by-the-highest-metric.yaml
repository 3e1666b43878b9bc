scenario: the policy highest rolls the executor with the highest value of its metric, regardless of age and other metrics
about: ROLL (highest); roll plugin suite (TOTAL_GC_TIME and the like)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 3, roll: {every: 1h, policy: {highest: gc_time}}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {metrics: {1: {gc_time: 10, duration: 999}, 2: {gc_time: 30, duration: 1}, 3: {gc_time: 20, duration: 5}}}
- advance: 1h
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
