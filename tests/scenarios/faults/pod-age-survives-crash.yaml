scenario: after a crash, a pending pod keeps its age for pending protection, but its start timeout restarts
about: SHRINK-1, GROW-6, LIVE-2; faults 43, 46 and 51
config: {pending_protection: 60s, start_timeout: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false}}, 2: pending}
- advance: 45s
- crash: {list: {"1-1": {pending: {on_node: false}}, "1-2": pending}}
- target: {default: 1}
- advance: 14999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": shrunk}}
- advance: 584999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-2"], create: [1]}
