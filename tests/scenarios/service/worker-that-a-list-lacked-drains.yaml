scenario: a busy worker that a wrong list lacked finishes its task when it reappears
about: SERVICE, SEE-2, SEE-3
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {recorded: busy}}}}
- work: {1: {state: busy}}
- list: {}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- list: {1: {running: {worker: {recorded: busy}}}, 2: running}
- expect: {drain: [1], finding: [ghost_pod]}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
