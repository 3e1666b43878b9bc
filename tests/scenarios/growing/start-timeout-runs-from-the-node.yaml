scenario: the time that a pod waits to be scheduled does not count toward start_timeout
about: GROW-6; the first has its node after 9 minutes, the second after 90, and both never run there
config: {start_timeout: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 9m
- pods: {1: pending}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [3]}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- expect: {lose: {1: start_timeout}}
- advance: 71m
- pods: {2: pending}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2], create: [4]}
