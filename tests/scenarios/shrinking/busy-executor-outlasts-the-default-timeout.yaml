scenario: by default, a drain waits for a busy executor, and ends 5 minutes after the last task or, without reports, after its notice
about: SHRINK-2; the task of 2 begins after its notice, and 3 is never reported
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [2], busy: [1]}
- target: {default: 0}
- engine: {release: [1, 2, 3]}
- expect: {drain: [1, 2, 3]}
- engine: {busy: [2]}
- state: {default: {reasons: [waiting_for_tasks, terminating]}}
- advance: 5m
- pods: {3: gone}
- expect: {delete: [3], lose: {3: released}}
- advance: 10h
- expect: {}
- engine: {idle: [2], drained: [1]}
- pods: {1: gone}
- advance: 299s
- expect: {delete: [1], lose: {1: released}}
- advance: 1s
- expect: {delete: [2]}
