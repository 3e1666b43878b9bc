scenario: a create sent before a crash that takes effect late is adopted, and leaves no permanent duplicate
about: LIVE-1 (adopted whenever it appears), LIVE-2, SHRINK-1; faults 46, 55 and 95 (FLINK-38375, materialize#15947, karpenter#1448)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1]}
- replies: {create: ok}
- crash: {list: {}}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {"1-1": {pending: {created: 0s ago}}}
- expect: {}
- state: {default: {target: 1, counting: 2, running: 1, pending: 1}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": shrunk}}
