scenario: a rollout deletes a busy worker after busy_timeout, regardless of drain_timeout
about: WORK, ROLL
config: {drain_timeout: 1s}
groups: {default: {target: 1, self_reporting: true, busy_timeout: 1h}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- template: {default: 1}
- pods: {2: running}
- work: {2: {state: busy}}
- advance: 3599999ms
- expect: {create: [2], drain: [1]}
- advance: 1ms
- expect: {delete: [1]}
