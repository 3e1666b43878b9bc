scenario: a ghost that seems to be pending is deleted only at that revision, and drains if it has started
about: SERVICE, SEE-3
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- replies: {delete: {times: 1, with: conflict}}
- pods: {1: {pending: {uid: other}}}
- expect: {drain: [1], delete: [1], finding: [ghost_pod]}
- pods: {1: {running: {uid: other, worker: {restarts: 0}}}}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
