scenario: a pod's protection expires while the lease is lost, and the pod is a victim as soon as decisions resume
about: LIVE-1, SHRINK-1; the other is still too young
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 30s
- target: {default: 2}
- expect: {create: [2]}
- pods: {2: {pending: {on_node: true}}}
- lease: lost
- target: {default: 0}
- advance: 50s
- lease: won
- expect: {}
- list: {"1-1": {pending: {on_node: true}}, "1-2": {pending: {on_node: true}}}
- expect: {delete: ["1-1"]}
- wake: 10s
- advance: 10s
- expect: {delete: ["1-2"]}
