scenario: a kill that gets NotFound, or a Conflict on its UID, means that the pod is gone
about: SHRINK-2, END-2; a kill has no revision as precondition
config: {start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- replies: {delete: {times: 1, with: conflict}}
- engine: {kill: [1]}
- expect: {delete: [1], lose: {1: killed}}
- replies: {delete: {times: 1, with: not_found}}
- engine: {kill: [2]}
- expect: {delete: [2], lose: {2: killed}}
- advance: 10m
- expect: {}
