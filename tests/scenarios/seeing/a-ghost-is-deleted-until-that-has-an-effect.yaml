scenario: a refused delete of a ghost is retried, and a successful delete is not
about: SEE-3, SEE-5, END-2. The finding is told once; waits are 1 s, then 2 s.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: {times: 2, with: forbidden}}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod, refused]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- advance: 1999ms
- pods: {1: {running: {uid: other}}}
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- advance: 4m
- expect: {}
