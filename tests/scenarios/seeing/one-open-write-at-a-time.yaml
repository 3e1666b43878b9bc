scenario: while a delete is in flight, no other write for that executor starts, whatever happens in the meantime
about: SEE-5, END-1, END-2. The pod ends by itself meanwhile; only when the delete turns out without effect is it deleted anew.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- replies: {delete: silence}
- engine: {release: [1]}
- expect: {create: [1, 2], drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- engine: {kill: [1]}
- pods: {1: running}
- expect: {}
- pods: {1: {failed: {exit_code: 3}}}
- expect: {lose: {1: {app_failed: {exit_code: 3}}}}
- advance: 1m
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: timeout}}
- expect: {}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
