scenario: a lower target removes unregistered executors once they are old enough, and a higher target does not wait until they are gone
about: SHRINK-1, SHRINK-3, GROW-1; allocator suite (SPARK-28487)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: pending, 3: pending, 4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}}
- engine: {registered: [1]}
- target: {default: 1}
- expect: {}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2, 3, 4, 5]}
- engine: {registered: [4]}
- expect: {refuse: [4]}
- target: {default: 3}
- expect: {create: [6, 7]}
- pods: {2: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 4: shrunk, 5: shrunk}}
- state: {default: {target: 3, counting: 3, running: 1}}
