scenario: at max_executors, a disrupted executor is replaced only when it is gone
about: SPOT, GROW-2
config: {max_executors: 2}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, unmet: [max_executors]}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: terminating}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: preempted}, create: [3]}
