scenario: a running ghost without a recorded report is not deleted before it could report a task
about: SERVICE, SEE-3; while the watch lagged, its reports were answered as those of the earlier pod
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- pods: {1: {running: {uid: other, worker: {recorded: silent}}}}
- expect: {lose: {1: deleted_by_other}, drain: [1], create: [2], finding: [ghost_pod]}
- advance: 5s
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
