scenario: pending executors marked for deletion do not count toward the pending cap
about: GROW-2, GROW-1, SHRINK-1; allocator suite (SPARK-36052)
config: {max_pending: 2, pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 60s
- target: {default: 0}
- expect: {delete: [1, 2]}
- target: {default: 3}
- expect: {create: [3, 4]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: shrunk, 2: shrunk}}
- pods: {3: running}
- expect: {create: [5]}
