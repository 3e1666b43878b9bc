scenario: if no executor has min_tasks when a rollout is due, nothing is created, and the next rollout is due an interval later
about: ROLL; an empty turn
groups: {default: {target: 2, roll: {every: 1h, policy: oldest, min_tasks: 1}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: []}}
- engine: {metrics: {2: {tasks: 1}}}
- wake: 1h
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [2]}
