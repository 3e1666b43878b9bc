scenario: a listing requested after a create's response proves that the pod is gone, unless it comes from a replica behind that response
about: GROW-5, SEE-2; one asked for in the moment of the answer and older than it does not either
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- advance: 10s
- target: {default: 1}
- expect: {create: [1]}
- list: {started: 0s ago, revision: before 2, pods: {}}
- expect: {}
- advance: 1ms
- list: {started: 1ms ago, revision: before 2, pods: {}}
- expect: {}
- list: {started: 0s ago, revision: before 2, pods: {}}
- expect: {}
- list: {}
- expect: {lose: {1: vanished}, create: [2]}
