scenario: after a delete returns NotFound, older events do not bring the pod back
about: END-2, SEE-2. An event of before, and a listing that was started before that answer.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- advance: 10s
- replies: {delete: not_found, create: silence}
- engine: {kill: [1]}
- expect: {delete: [1], lose: {1: killed}, create: [2]}
- pods: {revision: before 4, pods: {1: running}}
- list: {started: 5s ago, revision: before 4, pods: {1: running}}
- expect: {}
- advance: 1m
- list: {}
- pods: {revision: before 4, pods: {1: running}}
- expect: {}
