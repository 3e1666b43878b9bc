scenario: a released worker whose pod seems to be pending is deleted only at that revision, and drains if it has started
about: SERVICE; the delete may arrive after a later incarnation has granted the worker a task
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- replies: {delete: {times: 1, with: conflict}}
- engine: {release: [1]}
- expect: {drain: [1], delete: [1], create: [2]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
