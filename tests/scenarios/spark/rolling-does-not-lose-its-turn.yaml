scenario: rollouts stay on schedule even if the executor to be rolled died in the meantime
about: ROLL (every), END-1; roll plugin suite (the schedule goes on)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
- pods: {3: running}
- engine: {registered: [3]}
- advance: 59m
- expect: {}
- advance: 1m
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
