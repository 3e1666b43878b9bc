scenario: in a removed group, pending executors are deleted at once and working executors after a drain, and the other group is unaffected
about: SHRINK-4; fault 41 (kuberay#1739)
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never, max_failures: 0}
groups: {a: {target: 3}, b: {target: 1}}
steps:
- expect: {create: {a: [1, 2, 3], b: [4]}}
- pods: {1: running, 2: pending, 4: running}
- engine: {registered: [1, 4]}
- remove_group: a
- expect: {drain: [1], delete: [2, 3]}
- engine: {registered: [3]}
- expect: {refuse: [3]}
- pods: {2: gone, 3: gone}
- expect: {lose: {2: released, 3: released}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}}
- state: {b: {target: 1, counting: 1, running: 1}}
