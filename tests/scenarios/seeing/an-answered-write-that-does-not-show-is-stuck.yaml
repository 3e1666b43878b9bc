scenario: a successful delete that is not observed within stuck_after causes a finding and a relist, and is not repeated
about: SEE-5, END-2. The listing that then lacks the pod settles it.
config: {stuck_after: 2m, relist_every: 1h, watch_silence: 1h, max_failures: 0}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {delete: [1]}
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {list: 1, finding: [stuck]}
- list: {}
- expect: {lose: {1: killed}}
- advance: 10m
- expect: {}
