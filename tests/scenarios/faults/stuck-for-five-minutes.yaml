scenario: a successful delete whose effect is never observed is not resent, but causes a relist and a finding after stuck_after
about: SEE-5 (stuck_after), END-2; faults 33, 36 and 62 (kuberay#942, kuberay#3738)
config: {stuck_after: 5m, watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {kill: [1]}
- expect: {delete: [1]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {finding: [stuck], list: 1}
- list: {2: running}
- expect_within: {lose: {1: killed}, delete: [], create: []}
