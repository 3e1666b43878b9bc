scenario: a delete without a response for exactly stuck_after causes a finding and a relist, and is then retried
about: SEE-5. Not a millisecond before; the listing shows the pod as it was, so the delete is due again.
config: {stuck_after: 5m, relist_every: 1h, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- replies: {delete: silence}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {delete: [1]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {list: 1, finding: [stuck]}
- replies: {delete: ok}
- list: {1: running}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
