scenario: a name conflict is handled differently for the controller's own pod, a foreign pod and a pod that no longer exists
about: GROW-3 (AlreadyExists), GROW-5; faults 57 and 87 (spur#162, spur#873, kubernetes#89471)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: exists}}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {counting: 1}}
- replies: {create: {times: 1, with: exists_other}}
- target: {default: 2}
- expect: {create: [2, 3], lose: {2: {create_rejected: {reason: name_taken}}}, finding: [name_taken]}
- replies: {create: {times: 1, with: not_found}}
- target: {default: 3}
- expect: {create: [4, 5], lose: {4: vanished}}
- pods: {1: running, 3: running, 5: running}
- engine: {registered: [1, 3, 5]}
- advance: 1h
- expect: {}
- state: {default: {target: 3, counting: 3, running: 3}}
