scenario: a pod that appears and disappears before its create returns is lost once, and the late response does not revive it
about: GROW-3, SEE-5, END-1; fault 93 (karpenter#3176)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1]}
- replies: {create: ok}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- answer: {create: {1: ok}}
- list: {2: running}
- engine: {registered: [2]}
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1, in_flight: 0, unmet: []}}
