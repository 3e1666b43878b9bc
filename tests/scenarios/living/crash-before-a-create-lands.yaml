scenario: a pod created only after the crash is adopted when it appears, and the excess executor is deleted after its protection
about: LIVE-2, LIVE-1, SEE-3, SHRINK-1; 1-1 is the younger pod
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: ["1-1"]}
- replies: {create: ok}
- crash: {list: {}}
- expect: {create: ["2-1"]}
- pods: {"2-1": {pending: {on_node: true}}}
- advance: 20s
- pods: {"1-1": {pending: {on_node: true, created: 10s ago}}}
- expect: {}
- state: {default: {counting: 2, unmet: [excess, starting]}}
- advance: 39999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["2-1"]}
- pods: {"2-1": gone}
- advance: 10m
- expect: {lose: {"2-1": shrunk}}
