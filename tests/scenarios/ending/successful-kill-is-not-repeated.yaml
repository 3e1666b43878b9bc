scenario: a successful kill is not repeated when its pod is seen running again, and is a finding if its effect is never observed
about: END-2, SEE-5. A newer view of the pod has no deletion timestamp.
config: {max_failures: 100, backoff_after: 100, stuck_after: 1m, relist_every: 1h, watch_silence: 1h}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {delete: [1]}
- pods: {1: {running: {ready: false}}}
- expect: {}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect_within: {delete: [], lose: {}, finding: [stuck]}
