scenario: a late copy of a worker's pod drains, never counts, and is not reported lost again
about: SERVICE, SEE-3
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- pods: {2: running, 1: {running: {uid: other, worker: {restarts: 0}}}}
- expect: {drain: [1], finding: [ghost_pod]}
- work: {1: {state: busy, reply: stop}}
- advance: 1h
- expect: {}
- state: {default: {counting: 1}}
- work: {1: {state: drained}}
- expect: {delete: [1]}
- pods: {1: {gone: {uid: other}}}
- expect: {}
