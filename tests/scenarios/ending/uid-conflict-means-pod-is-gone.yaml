scenario: a Conflict on a delete whose only precondition is the UID means that the pod is gone
about: END-2, END-1. A killed one, and a finished one; another pod may have the name by now.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2, replace: after_termination}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- replies: {delete: conflict}
- engine: {kill: [1]}
- expect: {delete: [1], lose: {1: killed}, create: [3]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: {app_failed: {exit_code: 1}}}, delete: [2], create: [4]}
- replies: {delete: ok}
- advance: 10m
- expect: {}
- pods: {1: {running: {uid: other}}}
- expect: {delete: [1], finding: [ghost_pod]}
