scenario: pods that the kubelet keeps rejecting are not replaced without a pause
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {reason: OutOfcpu}}}
- expect: {lose: {1: evicted}, delete: [1], create: [2]}
- pods: {2: {failed: {reason: OutOfcpu}}}
- expect: {lose: {2: evicted}, delete: [2]}
- advance: 30s
- expect: {create: [3]}
