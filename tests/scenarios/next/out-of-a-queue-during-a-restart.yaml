scenario: a pod that its queue may have admitted while the controller was down gets the full time to be scheduled
about: NEXT, LIVE-2
groups: {default: {target: 1, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}}
- advance: 1h
- expect: {create: [1]}
- crash: {list: {1: {pending: {on_node: false}}}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"], create: [1], fallback: {1: 1}}
