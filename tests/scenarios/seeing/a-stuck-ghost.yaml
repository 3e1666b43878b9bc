scenario: an unanswered delete of a ghost is also awaited for at most stuck_after
about: SEE-3, SEE-5. Nothing waits on an open write for longer; a relist is asked for.
config: {stuck_after: 5m, relist_every: 1h, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- replies: {delete: silence}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {list: 1, finding: [stuck]}
- replies: {delete: ok}
- list: {1: {running: {uid: other}}, 2: running}
- expect: {delete: [1]}
